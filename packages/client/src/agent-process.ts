/** The record of an agent's process, from which a client learns why the agent does not answer. */
import { existsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { findOtherLockHost, orUndefined, shellQuote } from '@askee/core'
import { z } from 'zod'
import { AGENT_LOG_FILE } from './agent-log.ts'
import { readOwnedFile } from './owned-file.ts'
import { inspectProcess } from './process-info.ts'
import { REPAIR_NEEDED_FILE } from './repair-markers.ts'

/** `askee agent` writes this file in its data directory, and removes it when it stops in order. */
export const AGENT_PROCESS_FILE = 'agent-process.json'

const pathSchema = z.string().max(4096)
const recordSchema = z.object({
  pid: z.number().int().positive(),
  identity: z.string().max(128).optional(),
  phase: z.enum(['starting', 'running', 'stopping']),
  /** The command that runs the agent. */
  command: z.enum(['agent', 'serve']),
  /** The data directory, unless its path is relative and thus follows a moved parent. */
  directory: pathSchema.optional(),
  /** The value of `--control`. */
  control: pathSchema.optional(),
  /** Files of the installation, which the agent needs to start tasks. */
  programs: z.array(pathSchema).max(8),
  /** Whether the agent's messages go to {@link AGENT_LOG_FILE}. */
  hasLog: z.boolean(),
})
export type AgentProcessRecord = z.output<typeof recordSchema>

export interface AgentProcess extends AgentProcessRecord {
  readonly state: AgentProcessRecord['phase'] | 'suspended' | 'dead'
  /** Whether `pid` certainly still belongs to the agent. Only then may it get a signal. */
  readonly isVerified: boolean
}

/** Returns the process of a directory's agent, unless it stopped in order, runs on another computer or left no record. */
export function findAgentProcess(data: string): AgentProcess | undefined {
  const { record, author } = readRecord(data) ?? {}
  if (record === undefined || findOtherLockHost(data) !== undefined) return undefined
  const info = inspectProcess(record.pid)
  if (info === undefined || info.identity !== record.identity)
    return { ...record, state: 'dead', isVerified: false }
  const state = info.isSuspended ? 'suspended' : record.phase
  // Otherwise a user could name any process, and root's `askee stop` would end it.
  const isAuthorsOwn = author === 0 || author === info.uid
  return { ...record, state, isVerified: info.identity !== undefined && isAuthorsOwn }
}

/** Explains why nothing listens on the socket of a data directory, with the remedy. */
export function explainAbsence(data: string): string {
  const agent = findAgentProcess(data)
  if (agent?.state === 'suspended') return explainSilence(agent)
  if (agent?.state === 'starting')
    return `The agent (process ${agent.pid}) is still starting. Try again shortly, or end it: askee stop`
  if (agent?.state === 'stopping')
    return `The agent (process ${agent.pid}) is stopping. To run it again: askee ${startCommandOf(agent)}`
  if (agent?.state === 'running' && agent.control !== undefined)
    return `The agent (process ${agent.pid}) was started with --control ${shellQuote(agent.control)}. Add that option.`
  if (agent?.state === 'running' && agent.isVerified)
    return `The agent (process ${agent.pid}) runs, but its socket is gone. End it, and start it again: askee stop`
  if (existsSync(join(data, REPAIR_NEEDED_FILE)))
    return 'It cannot start, because its data is damaged. Repair it with: askee data repair'
  if (agent !== undefined)
    return `${explainDeath(agent, data)}\nStart it again with: askee ${startCommandOf(agent)}`
  const host = findOtherLockHost(data)
  if (host !== undefined)
    return `It was started on the computer ${host}: work there, or add --host ${host}. If it has ended, start it with: askee agent`
  const moved = isMissing(data)
    ? '\nThe folder does not exist. If you have moved it, name it with --data.'
    : ''
  return `Is it running? Start it with: askee agent${moved}`
}

/** Explains why an agent that has a socket does not answer, with the remedy. */
export function explainSilence(agent: AgentProcess | undefined): string {
  if (agent?.state === 'suspended')
    return `The agent (process ${agent.pid}) is suspended, as by Ctrl-Z.\nTo continue it: fg in its terminal, or kill -CONT ${agent.pid}\nTo end it: askee stop`
  const silent = 'does not answer. It may be overloaded, suspended or hung.\nIf this lasts,'
  if (agent === undefined || agent.state === 'dead') return `The agent ${silent} continue or end its process.`
  return `The agent (process ${agent.pid}) ${silent} end it with: ${formatKillCommand(agent.pid)}`
}

/** The command with which a user ends a process at once. */
export function formatKillCommand(pid: number): string {
  return `${process.platform === 'win32' ? 'taskkill /f /pid' : 'kill -9'} ${pid}`
}

/** Describes the end of an agent that did not stop in order. */
export function explainDeath(agent: AgentProcess, data: string): string {
  if (hasMoved(agent))
    return `The last agent ended because its data directory was moved from ${agent.directory}.`
  const log = agent.hasLog ? `\nIts last messages are in ${join(data, AGENT_LOG_FILE)}` : ''
  return `The last agent (process ${agent.pid}) crashed or was killed.${log}`
}

/** Returns a warning if the data directory or the installation was moved under a running agent. */
export function explainMove(data: string): string | undefined {
  const record = readRecord(data)?.record
  if (record?.phase !== 'running') return undefined
  const program = record.programs.find(isMissing)
  // An agent in a container has other paths, and is not verified.
  if ((program === undefined && !hasMoved(record)) || !findAgentProcess(data)?.isVerified) return undefined
  const start = `askee ${startCommandOf(record)}`
  return program === undefined
    ? `The data directory was moved from ${record.directory}, so the agent is about to end.\nThen start it in its new place: ${start}`
    : `The agent's installation was moved or removed, so it cannot run tasks: ${program} is gone.\nEnd it with: askee stop\nThen start it again: ${start}`
}

function startCommandOf({ command }: AgentProcessRecord): string {
  return command === 'serve' ? command : 'start'
}

function hasMoved({ directory }: AgentProcessRecord): boolean {
  return directory !== undefined && isMissing(join(directory, AGENT_PROCESS_FILE))
}

function readRecord(data: string): { record: AgentProcessRecord; author: number } | undefined {
  return orUndefined(() => {
    const { text, uid } = readOwnedFile(join(data, AGENT_PROCESS_FILE))
    return { record: recordSchema.parse(JSON.parse(text)), author: uid }
  })
}

/** Unlike `!existsSync`, this is false for a path that only cannot be reached. */
export function isMissing(path: string): boolean {
  try {
    statSync(path)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT'
  }
}
