import type { NodeStatusView, SignalsView } from '@askee/client'
import type { Timestamp } from '@askee/core'
import type { HardwareDescription } from '@askee/profile'
import { formatCount } from '../../terminal/count.ts'
import type { TaskSpeed } from './speed.ts'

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
export function formatProfile(profile: MachineProfile, now: Timestamp): string[] {
  const { hardware, signals, executor, speed, problem } = profile
  const { processor, storage, graphics, networks, system } = hardware
  const rows: readonly (readonly [string, string])[] = [
    ['system', `${system.name} ${system.version}, ${system.architecture}`],
    [
      'processor',
      [
        processor.model ?? UNKNOWN,
        formatCount(processor.cores, 'core'),
        formatCount(processor.threads, 'thread'),
        ...(processor.speed === null ? [] : [`${processor.speed} GHz`]),
      ].join(', '),
    ],
    ['memory', gigabytes(hardware.memoryBytes)],
    [
      'disk',
      storage === null ? UNKNOWN : `${gigabytes(storage.freeBytes)} of ${gigabytes(storage.bytes)} free`,
    ],
    ['graphics', graphics.map(({ model }) => model).join(', ') || 'none seen'],
    [
      'network',
      networks.map(({ type, speed }) => (speed === null ? type : `${type}, ${speed} Mbit/s`)).join('; ') ||
        UNKNOWN,
    ],
    [
      'tasks',
      executor === null
        ? `cannot run here: ${problem}`
        : `${executor.engine} ${executor.engineVersion}, containment "${executor.tier}"`,
    ],
    ...(executor === null ? [] : [['speed', speedText(speed, problem)] as const]),
  ]
  const seen: readonly (readonly [string, string])[] = [
    ['you', personText(signals, now)],
    ...signals.sources.map(
      ({ name, input }, i) => [i === 0 ? 'seen by' : '', `${name}: ${inputText(input, now)}`] as const,
    ),
    ['others take', othersText(signals)],
    ['battery', batteryText(signals)],
    ['temperature', signals.temperature === null ? UNKNOWN : `${signals.temperature} °C`],
    [
      'metered',
      signals.metered === null ? UNKNOWN : signals.metered ? 'yes: this network is billed by usage' : 'no',
    ],
  ]
  const by = profile.agent === 'running' ? 'The running agent sees:' : 'An agent started from here would see:'
  return [...rows.map(line), '', by, ...seen.map(line)]
}

function line([name, text]: readonly [string, string]): string {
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
