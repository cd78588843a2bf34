import type { NodeStatusView, SignalsView } from '@askee/client'
import { errorCode, errorText, systemClock, systemTimers, type Timestamp } from '@askee/core'
import type { HardwareDescription } from '@askee/idle/profile'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { Command } from 'commander'
import { formatCount } from '../../terminal/count.ts'
import { escapeTerminalText, printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { SYSTEM_COMPONENTS } from '../jobs/local-executor.ts'
import { createExecutorOption } from '../options.ts'
import type { TaskSpeed } from './speed.ts'

type ProfileOptions = ClientOptions & { readonly executor: ExecutorPolicy }

export function createProfileCommand(): Command {
  return createClientCommand('profile')
    .description("show this computer's hardware, the activity that Askee sees, and how fast tasks run here")
    .addOption(createExecutorOption())
    .action(async (options: ProfileOptions) => {
      const profile = await collectProfile(options)
      printResult(
        options,
        profile,
        formatProfile(profile, systemClock.now()).map(escapeTerminalText).join('\n'),
      )
    })
}

async function collectProfile(options: ProfileOptions): Promise<MachineProfile> {
  const { createActivitySignalSampler, readHardware } = await import('@askee/idle/profile')
  const client = createClient(options)
  const status = await client.status().catch(nullOnError('client/unreachable'))
  const agentSignals = status && (await client.signals())
  const watch = createActivitySignalSampler({ clock: systemClock, timers: systemTimers, datagrams: () => 0 })
  try {
    // The load of other programs is measured between two readings.
    if (agentSignals === null) await watch.read([])
    const machine = await readHardware()
    const tried = await tryTasks((status?.executor.name as ExecutorPolicy | undefined) ?? options.executor)
    const { programs: _, ...signals } = await watch.read([])
    return {
      hardware: machine,
      signals: agentSignals ?? { ...signals, sources: [...watch.adapters()] },
      ...tried,
      agent: status === null ? 'not-running' : 'running',
    }
  } finally {
    watch.close()
  }
}

/** Returns a `catch` handler that turns an error with this code into null, and rethrows any other. */
function nullOnError(code: string): (error: unknown) => null {
  return (error) => {
    if (errorCode(error) === code) return null
    throw error
  }
}

async function tryTasks(
  policy: ExecutorPolicy,
): Promise<Pick<MachineProfile, 'executor' | 'speed' | 'problem'>> {
  const { chooseExecutor } = await import('@askee/sandbox')
  const { measureSpeed } = await import('./speed.ts')
  const executor = chooseExecutor(SYSTEM_COMPONENTS, { policy })
  let found: MachineProfile['executor'] = null
  try {
    await executor.start()
    const { name, engine, engineVersion, tier } = executor.describe()
    found = { name, engine, engineVersion, tier }
    return { executor: found, speed: await measureSpeed(executor), problem: null }
  } catch (error) {
    return { executor: found, speed: null, problem: errorText(error) }
  } finally {
    await executor.stop()
  }
}

/** What `askee profile --json` prints. */
export interface MachineProfile {
  readonly hardware: HardwareDescription
  /** The running agent's signals, or this process's own readings if no agent runs. */
  readonly signals: SignalsView
  /** The executor that runs tasks here, with its containment tier; null if none works. */
  readonly executor: Pick<NodeStatusView['executor'], 'name' | 'engine' | 'engineVersion' | 'tier'> | null
  readonly speed: TaskSpeed | null
  /** Why the executor or the speed measurement failed. */
  readonly problem: string | null
  readonly agent: 'running' | 'not-running'
}

const UNKNOWN = 'not known'

/** Formats the profile for the terminal, one labeled value on each line. */
function formatProfile(profile: MachineProfile, now: Timestamp): string[] {
  const { hardware, signals, executor, speed, problem } = profile
  const { processor, storage, graphics, networks, system } = hardware
  const { model, cores, threads, speed: gigahertz } = processor
  const size = `${formatCount(cores, 'core')}, ${formatCount(threads, 'thread')}`
  const disk = storage && `${gigabytes(storage.freeBytes)} of ${gigabytes(storage.bytes)} free`
  const links = networks.map(({ type, speed }) => (speed === null ? type : `${type}, ${speed} Mbit/s`))
  const engine = executor && `${executor.engine} ${executor.engineVersion}, containment "${executor.tier}"`
  const metered = signals.metered ? 'yes: this network is billed by usage' : 'no'
  return [
    line('system', `${system.name} ${system.version}, ${system.architecture}`),
    line('processor', `${model ?? UNKNOWN}, ${size}${gigahertz === null ? '' : `, ${gigahertz} GHz`}`),
    line('memory', gigabytes(hardware.memoryBytes)),
    line('disk', disk ?? UNKNOWN),
    line('graphics', graphics.map(({ model }) => model).join(', ') || 'none seen'),
    line('network', links.join('; ') || UNKNOWN),
    line('tasks', engine ?? `cannot run here: ${problem}`),
    ...(executor === null ? [] : [line('speed', speedText(speed, problem))]),
    '',
    profile.agent === 'running' ? 'The running agent sees:' : 'An agent started from here would see:',
    line('you', personText(signals, now)),
    ...signals.sources.map((one, i) =>
      line(i === 0 ? 'seen by' : '', `${one.name}: ${inputText(one.input, now)}`),
    ),
    line('others take', othersText(signals)),
    line('battery', batteryText(signals)),
    line('temperature', signals.temperature === null ? UNKNOWN : `${signals.temperature} °C`),
    line('metered', signals.metered === null ? UNKNOWN : metered),
  ]
}

function line(name: string, text: string): string {
  return `${name.padEnd(13)}${text}`
}

function speedText(speed: MachineProfile['speed'], problem: string | null): string {
  if (speed === null) return `${UNKNOWN}: ${problem}`
  const { fuelPerSecond, seconds } = speed
  return `${(fuelPerSecond / 1e9).toFixed(1)} billion fuel a second on one processor, in a task of ${seconds.toFixed(1)} s`
}

function personText({ input, sources }: SignalsView, now: Timestamp): string {
  if (sources.length === 0) return 'not checked: the agent runs unattended'
  if (input === null) return 'cannot be detected. By default, nothing is computed in that case'
  return input === 'nobody' ? 'nobody is logged in at a screen' : `used it ${ago(input, now)}`
}

function inputText(input: SignalsView['sources'][number]['input'], now: Timestamp): string {
  if (input === null) return 'cannot tell'
  if (input === 'absent') return 'not on this computer'
  return input === 'nobody' ? 'nobody is logged in' : ago(input, now)
}

function ago(then: Timestamp, now: Timestamp): string {
  const seconds = Math.max(0, Math.round((now - then) / 1000))
  return seconds < 120 ? `${seconds} s ago` : `${Math.round(seconds / 60)} min ago`
}

function othersText({ processor, memory, network }: SignalsView): string {
  const parts = [
    ...(processor === null ? [] : [`${processor} % of the processors`]),
    ...(memory === null ? [] : [`${memory} % of the memory`]),
    ...(network === null ? [] : [`${network} Mbit/s of the network`]),
  ]
  return parts.join(', ') || UNKNOWN
}

function batteryText({ battery }: SignalsView): string {
  if (battery === null) return UNKNOWN
  return battery === 'mains' ? 'plugged in, or none' : `${battery} %`
}

function gigabytes(bytes: number): string {
  return `${(bytes / 1e9).toFixed(0)} GB`
}
