/** The log of an agent that the app or `askee start` runs. Each run appends to it, so repeated starts erase nothing. */
import {
  closeSync,
  constants,
  fchownSync,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  statSync,
  truncateSync,
  writeSync,
} from 'node:fs'
import { join } from 'node:path'
import { orUndefined, systemClock } from '@askee/core'
import { MIB } from '@askee/core/units'

export const AGENT_LOG_FILE = 'agent.log'
const OLDER_LOG_FILE = 'agent.log.1'
/** A larger log is rotated. The older file gets at most twice as much. */
const MAX_LOG_BYTES = MIB
const TAIL_BYTES = 8192

export interface AgentLog {
  /** For the agent's standard error. The caller closes it. */
  readonly descriptor: number
  /** Returns the last lines that this run has written. */
  readTail(): string[]
}

/** Opens the log for a new run, and creates the data directory if necessary. */
export function openAgentLog(data: string): AgentLog {
  mkdirSync(data, { recursive: true, mode: 0o700 })
  rotateAgentLog(data)
  const descriptor = openForWriting(data, AGENT_LOG_FILE, constants.O_APPEND)
  // The agent must start on a full disk too.
  orUndefined(() => writeSync(descriptor, `--- started at ${new Date(systemClock.now()).toISOString()}\n`))
  const start = fstatSync(descriptor).size
  const read = (): string => readEnd(join(data, AGENT_LOG_FILE), TAIL_BYTES, start).toString('utf8')
  return { descriptor, readTail: () => (orUndefined(read) ?? '').split('\n').filter((line) => line.trim()) }
}

/** Moves a full log's content to the older file. The log is truncated and not renamed, because processes have it open. */
export function rotateAgentLog(data: string): void {
  const path = join(data, AGENT_LOG_FILE)
  if ((orUndefined(() => statSync(path).size) ?? 0) <= MAX_LOG_BYTES) return
  orUndefined(() => {
    const content = readEnd(path, 2 * MAX_LOG_BYTES)
    const older = openForWriting(data, OLDER_LOG_FILE, constants.O_TRUNC)
    orUndefined(() => writeSync(older, content))
    closeSync(older)
  })
  orUndefined(() => truncateSync(path))
}

function openForWriting(data: string, name: string, mode: number): number {
  const { uid, gid } = statSync(data)
  // The app may run as root in a user's folder. That user must still be able to write the log.
  const isForOwner = process.geteuid?.() === 0 && uid !== 0
  const flags = constants.O_WRONLY | constants.O_CREAT | mode | (isForOwner ? constants.O_NOFOLLOW : 0)
  const descriptor = openSync(join(data, name), flags, 0o600)
  if (isForOwner && fstatSync(descriptor).nlink === 1) orUndefined(() => fchownSync(descriptor, uid, gid))
  return descriptor
}

/** Reads at most the last `length` bytes, and none before `start` unless the file has become shorter than that. */
function readEnd(path: string, length: number, start = 0): Buffer {
  const descriptor = openSync(path, 'r')
  try {
    const { size } = fstatSync(descriptor)
    const end = Buffer.alloc(Math.min(length, size < start ? size : size - start))
    return end.subarray(0, readSync(descriptor, end, 0, end.length, size - end.length))
  } finally {
    closeSync(descriptor)
  }
}
