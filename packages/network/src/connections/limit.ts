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
