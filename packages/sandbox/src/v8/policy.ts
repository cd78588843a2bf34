import {
  listV8RuntimeFiles,
  RUNNER_FOLDER_IN_SANDBOX,
  type V8RuntimeFiles,
  type V8RuntimeFilesInit,
} from './files.ts'

export interface V8PolicyInit extends V8RuntimeFilesInit {
  /** Node flags, placed before the script. */
  readonly flags: readonly string[]
}

/** The runner's thread limit. It allows for V8's background threads and the event loop, with some headroom. */
const MAX_THREADS = 8

/**
 * Returns the lines of the warden's policy for a V8 runner.
 * @throws AskeeError `sandbox/elf` when a library is missing or damaged
 */
export async function buildV8PolicyLines(init: V8PolicyInit): Promise<string[]> {
  return formatV8PolicyLines(init.program, init.flags, await listV8RuntimeFiles(init))
}

/** Like `buildV8PolicyLines`, but takes the list of Node's files instead of finding them. */
export function formatV8PolicyLines(
  program: string,
  flags: readonly string[],
  { interpreter, files }: V8RuntimeFiles,
): string[] {
  // Without a root of its own, the warden replaces the paths of listed files by those on the host.
  const folder = RUNNER_FOLDER_IN_SANDBOX
  const args = [...flags, `${folder}main.cjs`, 'held', `${folder}seal.node`]
  return [
    'profile v8',
    `runner ${program}`,
    ...args.map((argument) => `argument ${argument}`),
    ...(interpreter === null ? [] : [`interpreter ${interpreter.inside} ${interpreter.outside}`]),
    ...files.map(({ inside, outside }) => `file ${inside} ${outside}`),
    `pids ${MAX_THREADS}`,
  ]
}
