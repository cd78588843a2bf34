/** The log of an agent that the app or `askee start` runs. Each run appends to it, so repeated starts erase nothing. */
import {
  closeSync,
  constants,
  fchownSync,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readSync,
  statSync,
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
const CREATE = constants.O_WRONLY | constants.O_CREAT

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
  const descriptor = openLog(data, AGENT_LOG_FILE, CREATE | constants.O_APPEND)
  // The agent must start on a full disk too.
  orUndefined(() => writeSync(descriptor, `--- started at ${new Date(systemClock.now()).toISOString()}\n`))
  const start = fstatSync(descriptor).size
  const read = (): string =>
    withLog(data, AGENT_LOG_FILE, constants.O_RDONLY, (log) => readEnd(log, TAIL_BYTES, start))?.toString() ??
    ''
  return {
    descriptor,
    readTail: () =>
      read()
        .split('\n')
        .filter((line) => line.trim()),
  }
}

/** Moves a full log's content to the older file. The log is truncated and not renamed, because processes have it open. */
export function rotateAgentLog(data: string): void {
  if ((orUndefined(() => statSync(join(data, AGENT_LOG_FILE)).size) ?? 0) <= MAX_LOG_BYTES) return
  withLog(data, AGENT_LOG_FILE, constants.O_RDWR, (log) => {
    withLog(data, OLDER_LOG_FILE, CREATE | constants.O_TRUNC, (older) =>
      writeSync(older, readEnd(log, 2 * MAX_LOG_BYTES)),
    )
    ftruncateSync(log)
  })
}

/** Returns undefined after any failure. */
function withLog<T>(data: string, name: string, flags: number, use: (log: number) => T): T | undefined {
  return orUndefined(() => {
    const descriptor = openLog(data, name, flags)
    try {
      return use(descriptor)
    } finally {
      closeSync(descriptor)
    }
  })
}

/** The app may run as root in a user's folder. That user must still be able to write the log, and may have made it a link. */
function openLog(data: string, name: string, flags: number): number {
  const { uid, gid } = statSync(data)
  const isForOwner = process.geteuid?.() === 0 && uid !== 0
  const descriptor = openSync(join(data, name), flags | (isForOwner ? constants.O_NOFOLLOW : 0), 0o600)
  if (isForOwner && fstatSync(descriptor).nlink === 1) orUndefined(() => fchownSync(descriptor, uid, gid))
  return descriptor
}

/** Reads at most the last `length` bytes, and none before `start` unless the file has become shorter than that. */
function readEnd(descriptor: number, length: number, start = 0): Buffer {
  const { size } = fstatSync(descriptor)
  const end = Buffer.alloc(Math.min(length, size < start ? size : size - start))
  return end.subarray(0, readSync(descriptor, end, 0, end.length, size - end.length))
}
