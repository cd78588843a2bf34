import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import {
  MAX_DEFAULT_CONNECTIONS,
  MEMORY_PER_CONNECTION_BYTES,
  RESERVED_FILE_DESCRIPTORS,
} from '../defaults.ts'

/** The smallest value of macOS's `kern.maxfilesperproc`, up to which Node raises its own limit. */
const MACOS_FILE_DESCRIPTORS = 10_240

export interface ConnectionLimit {
  /** Maximum number of connections. */
  readonly limit: number
  /** What sets the limit. `default` is the ceiling that applies to large machines unless the option is given. */
  readonly limitedBy: 'option' | 'memory' | 'file-descriptors' | 'default'
}

/** The usage of a node's connection limit. */
export interface ConnectionStats extends ConnectionLimit {
  /** Connected peers. Newcomers on probation can raise it above the limit. */
  readonly open: number
  /** How many peers were disconnected because the node was full, since it started. */
  readonly refused: number
  /** The time of the last refusal (Unix ms). */
  readonly lastRefusedAt: number | null
  /** How the operator can raise the limit, in full sentences. */
  readonly remedy: string
}

const LIMIT_REMEDIES: Readonly<Record<ConnectionLimit['limitedBy'], string>> = {
  option: 'Start the agent with a higher --max-connections.',
  memory:
    "The limit follows this computer's memory. Use a larger computer, or set a higher limit with --max-connections.",
  'file-descriptors':
    'The limit follows the number of files that the agent may open. Raise it (ulimit -n, or LimitNOFILE for systemd) and restart the agent.',
  default: 'Divide the project among several computers, or set a higher limit with --max-connections.',
}

export interface MachineResources {
  readonly memoryBytes: number
  readonly fileDescriptors: number
}

/** Returns the configured limit, or else the number of connections that the machine can hold. */
export function resolveConnectionLimit(
  configured: number | undefined,
  { memoryBytes, fileDescriptors }: MachineResources = readMachineResources(),
): ConnectionLimit {
  if (configured !== undefined) return { limit: configured, limitedBy: 'option' }
  const sockets = Math.max(fileDescriptors - RESERVED_FILE_DESCRIPTORS, fileDescriptors / 2)
  const limits: ConnectionLimit[] = [
    { limit: MAX_DEFAULT_CONNECTIONS, limitedBy: 'default' },
    { limit: Math.floor(memoryBytes / MEMORY_PER_CONNECTION_BYTES), limitedBy: 'memory' },
    { limit: Math.floor(sockets), limitedBy: 'file-descriptors' },
  ]
  return limits.reduce((lowest, next) => (next.limit < lowest.limit ? next : lowest))
}

/** Returns the statistics of a node that has had no connection. */
export function idleConnectionStats({ limit, limitedBy }: ConnectionLimit): ConnectionStats {
  return { open: 0, limit, limitedBy, refused: 0, lastRefusedAt: null, remedy: LIMIT_REMEDIES[limitedBy] }
}

function readMachineResources(): MachineResources {
  // `constrainedMemory` returns 0 if no limit is known.
  const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
  return { memoryBytes, fileDescriptors: readFileDescriptorLimit() }
}

function readFileDescriptorLimit(): number {
  if (process.platform === 'darwin') return MACOS_FILE_DESCRIPTORS
  try {
    const soft = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]
    return Number(soft ?? Number.POSITIVE_INFINITY)
  } catch {
    // Windows has neither this file nor such a limit.
    return Number.POSITIVE_INFINITY
  }
}
