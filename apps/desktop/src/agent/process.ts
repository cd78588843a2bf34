import { closeSync, fstatSync, mkdirSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { spawnDetached } from '../spawn-detached.ts'

export interface AgentLaunchSettings {
  /** The executable and leading arguments that run `askee`, such as the paths of Node and of the script. */
  readonly command: readonly string[]
  readonly dataDirectory: string
  /** Extra options for `askee agent`. */
  readonly options: readonly string[]
}

/** How many bytes are read from the end of the log to find its last line. */
const TAIL_BYTES = 4096

/**
 * Starts the agent as a detached process. The agent's error output overwrites `agent.log` in the data directory.
 * @param onEnd called with the log's last line, or with null after a clean exit or an empty log
 * @returns a function that kills the agent
 */
export function startAgentProcess(
  program: AgentLaunchSettings,
  onEnd: (why: string | null) => void,
): () => void {
  const { command, dataDirectory, options } = program
  const [file = 'askee', ...first] = command
  mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
  const path = join(dataDirectory, 'agent.log')
  const log = openSync(path, 'w', 0o600)
  // With these variables set, the agent would exit together with `npm run app`.
  const { npm_lifecycle_event: _npm, ASKEE_ENDS_WITH_STARTER: _older, ...env } = process.env
  let hasEnded = false
  const end = (why: string | null): void => {
    if (hasEnded) return
    hasEnded = true
    onEnd(why)
  }
  try {
    const args = [...first, 'agent', '--data', dataDirectory, '--log-level', 'warn', ...options]
    const child = spawnDetached(file, args, { stderr: log, env })
    child.once('error', (error) => end(error.message))
    child.once('exit', (code, signal) => {
      if (code === 0) end(null)
      else end(signal === null ? (readLastLine(path) ?? `exit code ${code}`) : signal)
    })
    return () => void child.kill('SIGKILL')
  } finally {
    closeSync(log)
  }
}

/** The last non-empty line of a file; null if there is none. */
function readLastLine(path: string): string | null {
  let file: number
  try {
    file = openSync(path, 'r')
  } catch {
    return null
  }
  try {
    const { size } = fstatSync(file)
    const tail = Buffer.alloc(Math.min(size, TAIL_BYTES))
    readSync(file, tail, 0, tail.length, size - tail.length)
    const lines = tail.toString('utf8').split('\n')
    return lines.reverse().find((line) => line.trim() !== '') ?? null
  } finally {
    closeSync(file)
  }
}
