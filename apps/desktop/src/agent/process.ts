import { closeSync } from 'node:fs'
import { openAgentLog } from '@askee/client'
import { spawnDetached } from '../spawn-detached.ts'

export interface AgentLaunchSettings {
  /** The executable and leading arguments that run `askee`, such as the paths of Node and of the script. */
  readonly command: readonly string[]
  readonly dataDirectory: string
  /** Extra options for `askee agent`. */
  readonly options: readonly string[]
}

/**
 * Starts the agent as a detached process. It applies the options that `askee start` has saved, and appends to `agent.log`.
 * @param onEnd called with the log's last message, or with null after a clean exit or an empty log
 * @returns a function that kills the agent
 */
export function startAgentProcess(
  program: AgentLaunchSettings,
  onEnd: (why: string | null) => void,
): () => void {
  const { command, dataDirectory, options } = program
  const [file = 'askee', ...first] = command
  const log = openAgentLog(dataDirectory)
  // With these variables set, the agent would exit together with `npm run app`.
  const { npm_lifecycle_event: _npm, ASKEE_ENDS_WITH_STARTER: _older, ...env } = process.env
  let hasEnded = false
  const end = (why: string | null): void => {
    if (hasEnded) return
    hasEnded = true
    onEnd(why)
  }
  try {
    const args = [...first, 'agent', '--data', dataDirectory, ...options]
    const child = spawnDetached(file, args, { stderr: log.descriptor, env })
    child.once('error', (error) => end(error.message))
    child.once('exit', (code, signal) => {
      if (code === 0) end(null)
      else end(signal === null ? (findLastMessage(log.readTail()) ?? `exit code ${code}`) : signal)
    })
    return () => void child.kill('SIGKILL')
  } finally {
    closeSync(log.descriptor)
  }
}

/** The further lines of a message are indented. */
function findLastMessage(lines: readonly string[]): string | undefined {
  return lines.join('\n').replace(/\n +/g, ' ').split('\n').pop() || undefined
}
