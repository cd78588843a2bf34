import { spawn } from 'node:child_process'
import { mkdir } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { AskeeError } from '@askee/core'
import type { JobFolder } from './folder.ts'

const MAX_OUTPUT_LENGTH = 16 * 1024
const MAX_LOG_LENGTH = 8 * 1024
/**
 * Warnings of `askee run` that are removed from a job's log. The missing-file warning would reveal which files exist on
 * this machine. The skipped-folder warning is irrelevant, because a job passes every input folder explicitly.
 */
const HIDDEN_WARNINGS = /^warning: (?:the tasks do not have the file |skipped \d+ folders?:).*\n/gm
const ENVIRONMENT = {
  // Otherwise it would outlive a killed agent, and write the same results as the command of the next one.
  ASKEE_ENDS_WITH_STARTER: '1',
  // Windows looks for programs in the current folder first, which holds uploaded files.
  NoDefaultCurrentDirectoryInExePath: '1',
}

export interface AskeeRunRequest {
  /** The executable and leading arguments that start `askee run`. */
  readonly runner: readonly string[]
  readonly folder: JobFolder
  readonly outputDir: 'results' | 'trial'
  /** Options for `askee run`, each as a single argument. They must not contain a path that a client chose. */
  readonly options: readonly string[]
  /** The arguments of the job's program. */
  readonly args: readonly string[]
  /** Aborting it terminates `askee run`. */
  readonly signal: AbortSignal
}

export interface AskeeRunOutcome {
  readonly succeeded: boolean
  /** The start of the standard output. */
  readonly output: string
  /** The end of the error output. */
  readonly log: string
}

/**
 * Runs `askee run` on a job's files. The working directory is the folder of the job's shared files, so that tasks see each
 * shared file at the relative path under which it was uploaded.
 * @throws AskeeError `job/no-program`
 */
export async function spawnAskeeRun(request: AskeeRunRequest): Promise<AskeeRunOutcome> {
  const { folder, signal } = request
  const [command = '', ...first] = request.runner
  const words = [...first, ...(await fileArguments(request)), ...request.options, '--', ...request.args]
  const cwd = join(folder.path, 'shared')
  await mkdir(cwd, { recursive: true })
  const env = { ...process.env, ...ENVIRONMENT }
  const child = spawn(command, words, {
    cwd,
    env,
    signal,
    stdio: ['ignore', 'pipe', 'pipe'],
    windowsHide: true,
  })
  // A download that the command started shares its pipes, and must not delay the end of the job or of the agent.
  child.once('exit', () => {
    if (signal.aborted) for (const pipe of [child.stdout, child.stderr]) pipe.destroy()
  })
  let output = ''
  let log = ''
  const append = (text: string): void => {
    log = `${log}${text}`.replace(HIDDEN_WARNINGS, '').slice(-MAX_LOG_LENGTH)
  }
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text.slice(0, MAX_OUTPUT_LENGTH - output.length)
  })
  child.stderr.setEncoding('utf8').on('data', append)
  child.on('error', (error) => signal.aborted || append(error.message))
  const code = await new Promise((resolve) => child.once('close', resolve))
  for (const role of ['program', 'inputs', 'shared'])
    log = log.replaceAll(join(folder.path, role, '/'), '').replaceAll(`../${role}/`, '')
  return { succeeded: code === 0, output, log }
}

/** Builds the `askee run` arguments for the job's files. Paths start with a dot, so none is parsed as an option. */
async function fileArguments({ folder, outputDir }: AskeeRunRequest): Promise<string[]> {
  const [program] = await folder.list('program')
  if (program === undefined) throw new AskeeError('job/no-program', 'the job has no program')
  const inputs = await folder.list('inputs')
  const inputFolders = new Set(inputs.map((path) => posix.dirname(`../inputs/${path}`)))
  const shared = new Set((await folder.list('shared')).map((path) => `./${path.split('/')[0]}`))
  return [
    `../program/${program}`,
    ...[...inputFolders].map((path) => `--input-dir=${path}`),
    ...(shared.size === 0 ? [] : ['--files', ...shared]),
    `--output-dir=../${outputDir}`,
  ]
}
