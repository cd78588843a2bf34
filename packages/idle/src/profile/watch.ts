import type { TimeComponents } from './input/adapter.ts'
import { type InputReading, watchUserInput } from './input/input-watch.ts'
import { createMeteredNetworkDetector } from './linux/metered.ts'
import { readBattery, readTemperature } from './linux/power.ts'
import { createLoadSensors } from './load/index.ts'
import { findRunningPrograms } from './load/programs.ts'
import { type TrafficMonitorComponents, watchTraffic } from './load/traffic.ts'
import type { MachineActivitySignals } from './signals.ts'
import { systemSensors } from './system/index.ts'

export interface ActivitySignalSamplerComponents extends TrafficMonitorComponents, TimeComponents {}

/** Samples this machine's activity on demand. It does not poll. */
export interface ActivitySignalSampler {
  /** Takes one reading of all signals, including which of `programs` are running. */
  read(programs: readonly string[]): Promise<MachineActivitySignals>
  /** Each input adapter's last reading. */
  adapters(): InputReading['adapters']
  /** The names of the signals that the last reading could not measure. Rates that only await another reading are not listed. */
  unmeasured?(): readonly string[]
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
  const load = createLoadSensors(clock)
  const sensors = systemSensors ?? {
    battery: isLinux ? readBattery : () => null,
    temperature: readTemperature,
    metered: () => metered.read(),
  }
  let unmeasured: readonly string[] = []
  let adapters: InputReading['adapters'] = []
  return {
    async read(programs) {
      const reading = await user.read(clock.now())
      adapters = reading.adapters
      const at = clock.now()
      const interfaces = await load.interfaces()
      const network = traffic.read(at, interfaces)
      const running = programs.length === 0 ? [] : await load.programs()
      const signals = {
        processor: await load.processor(),
        memory: await load.memory(),
        battery: sensors.battery(),
        temperature: sensors.temperature(),
        metered: await sensors.metered(),
        programs: running && findRunningPrograms(programs, running),
      }
      unmeasured = Object.entries({ ...signals, network: interfaces }).flatMap(([name, value]) =>
        value === null ? name : [],
      )
      const processor = signals.processor === 'pending' ? null : signals.processor
      return { at, input: reading.input, ...signals, processor, network }
    },
    unmeasured: () => unmeasured,
    adapters: () => adapters,
    close() {
      user.close()
      metered.close()
      traffic.close()
    },
  }
}
