/** What a running agent maintains in its data directory for commands: the record of its process, and a bounded log. */
import {
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  openSync,
  realpathSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs'
import { isAbsolute, join, resolve } from 'node:path'
import {
  AGENT_LOG_FILE,
  AGENT_PROCESS_FILE,
  type AgentProcessRecord,
  findAgentProcess,
  inspectProcess,
  isMissing,
  listenForStopSignal,
  rotateAgentLog,
} from '@askee/client'
import { findOtherLockHost, orUndefined, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'
import { EXIT_CODES } from '../exit.ts'
import { printNote } from '../terminal/output.ts'
import { trackDrive } from './data-drive.ts'

const CHECK_PERIOD = 5 * SECOND
const { O_CREAT, O_NOFOLLOW, O_WRONLY } = constants

interface PresenceInit {
  readonly data: string
  readonly control?: string
  readonly lifeline?: boolean
}

/** Whether this process's messages go to the log in the data directory. */
export function writesAgentLog(data: string): boolean {
  const log = orUndefined(() => statSync(join(data, AGENT_LOG_FILE), { bigint: true }))
  const stderr = orUndefined(() => fstatSync(2, { bigint: true }))
  return log !== undefined && log.ino === stderr?.ino && log.dev === stderr.dev
}

/** Records this process as a starting agent. Returns a function that records its later phases. */
export function announcePresence(
  { data, control, lifeline }: PresenceInit,
  command: AgentProcessRecord['command'],
): (phase: AgentProcessRecord['phase']) => void {
  listenForStopSignal(data)
  const path = join(data, AGENT_PROCESS_FILE)
  const record = {
    pid: process.pid,
    identity: inspectProcess(process.pid)?.identity,
    command,
    directory: isAbsolute(data) ? data : undefined,
    control: control && resolve(control),
    programs: [process.execPath, process.argv[1] ?? ''].flatMap(
      (file) => orUndefined(() => realpathSync(file)) ?? [],
    ),
    hasLog: writesAgentLog(data),
  }
  let current: AgentProcessRecord['phase'] = 'starting'
  // Failures are ignored, because the agent must run on a full disk too.
  const write = (): void =>
    orUndefined(() => {
      // Root's data may be in the folder of a user, who could have put a link here.
      const descriptor = openSync(path, O_WRONLY | O_CREAT | O_NOFOLLOW, 0o600)
      orUndefined(() => {
        // The record is overwritten in place, with the same length in every phase. If `askee stop` read an empty file, it
        // would report that the agent has stopped.
        const padding = ' '.repeat('stopping'.length - current.length)
        ftruncateSync(
          descriptor,
          writeSync(descriptor, JSON.stringify({ ...record, phase: current }) + padding),
        )
      })
      closeSync(descriptor)
    })
  const isOwn = (): boolean => findAgentProcess(data)?.pid === process.pid
  const other = findAgentProcess(data)
  const isTaken = other !== undefined && other.state !== 'dead' && !isOwn()
  // The trial run of an update leaves the record to the agent that waits for it.
  const isTrial = isTaken && lifeline === true && other.pid === process.ppid
  // Until the agent has the lock, the directory may be another agent's or another user's.
  const isMine = orUndefined(() => statSync(data).uid) === (process.geteuid?.() ?? 0)
  if (isMine && !isTaken && findOtherLockHost(data) === undefined) write()

  process.once('exit', (code) => {
    // A failed start reports itself. After any other failure, the record remains as evidence.
    if ((code === EXIT_CODES.ok || current === 'starting') && isOwn()) orUndefined(() => rmSync(path))
  })
  let hasDriveChanged = (): boolean => false
  const exitIfMoved = (): void => {
    if (current !== 'running') return
    if (hasDriveChanged()) {
      printNote(
        `The drive of ${data} was unmounted or replaced, so the agent ends. Mount it, and start the agent again.`,
      )
      // A service manager restarts the agent only after a failure.
      process.exit(EXIT_CODES.failure)
    }
    const isGone = ['lock', 'generations'].every((name) => isMissing(join(data, name)))
    const found = findAgentProcess(data)
    const isReplaced = !isTrial && found?.isVerified && found.state === 'running' && found.pid !== process.pid
    if (!isGone && !isReplaced) return
    printNote(
      `${data} was moved or deleted, so the agent ends. Start it again, and name the new place with --data.`,
    )
    // An orderly stop would write to the old place. After a failure, a service manager would create a new node there.
    process.exit(EXIT_CODES.ok)
  }
  const check = (): void => {
    exitIfMoved()
    if (record.hasLog) rotateAgentLog(data)
  }
  return (phase) => {
    exitIfMoved()
    current = phase
    if (phase === 'running') {
      hasDriveChanged = trackDrive(data)
      systemTimers.every(CHECK_PERIOD, check)
    }
    if (!isTrial) write()
  }
}
