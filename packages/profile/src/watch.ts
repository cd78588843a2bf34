import type { TimeComponents } from './input/adapter.ts'
import { type InputReading, watchUserInput } from './input/input-watch.ts'
import {
  type CpuTicks,
  otherProgramsCpuPercent,
  otherProgramsMemoryPercent,
  readCpuTicks,
  readProcessTreeMemory,
} from './linux/load.ts'
import { createMeteredNetworkDetector } from './linux/metered.ts'
import { readBattery, readTemperature } from './linux/power.ts'
import { findRunningPrograms } from './linux/programs.ts'
import { type TrafficMonitorComponents, watchTraffic } from './linux/traffic.ts'
import { type MachineActivitySignals, unknownSignals } from './signals.ts'
import { systemSensors } from './system/index.ts'

export interface ActivitySignalSamplerComponents extends TrafficMonitorComponents, TimeComponents {}

/** Samples this machine's activity on demand. It does not poll. */
export interface ActivitySignalSampler {
  /** Takes one reading of all signals, including which of `programs` are running. */
  read(programs: readonly string[]): Promise<MachineActivitySignals>
  /** Each input adapter's last reading. */
  adapters(): InputReading['adapters']
  close(): void
}

export function createActivitySignalSampler(
  components: ActivitySignalSamplerComponents,
): ActivitySignalSampler {
  const { clock } = components
  const user = watchUserInput(components)
  const metered = createMeteredNetworkDetector(components)
  const isLinux = process.platform === 'linux'
  const traffic = watchTraffic(components)
  let before: CpuTicks | null = null
  let adapters: InputReading['adapters'] = []
  return {
    async read(programs) {
      const reading = await user.read(clock.now())
      adapters = reading.adapters
      const at = clock.now()
      const known = { ...unknownSignals(at), input: reading.input }
      if (systemSensors !== null) {
        const { battery, temperature, metered } = systemSensors
        return { ...known, battery: battery(), temperature: temperature(), metered: metered() }
      }
      if (!isLinux) return known
      const ticks = readCpuTicks(process.pid)
      const last = before
      before = ticks
      return {
        ...known,
        processor: last && ticks ? otherProgramsCpuPercent(last, ticks) : null,
        network: traffic.read(at),
        memory: otherProgramsMemoryPercent(readProcessTreeMemory(process.pid)),
        battery: readBattery(),
        temperature: readTemperature(),
        metered: await metered.read(),
        programs: findRunningPrograms(programs),
      }
    },
    adapters: () => adapters,
    close() {
      user.close()
      metered.close()
      traffic.close()
    },
  }
}
