/** Finds the files of this machine that a failed task may have tried to open by their absolute paths. */
import { homedir } from 'node:os'
import { shellQuote } from '@askee/core'
import type { ProgramOutput } from '@askee/wasi'
import { tryStat } from '../inputs/files.ts'

const ABSOLUTE_PATH = /(?<![\w./~-])\/[\w.+@-]+\/[\w.+@/-]*[\w+@-]/g
/** The output comes from volunteers, who must not be able to ask for files such as `.ssh/id_rsa`. */
const HIDDEN = /\/\./
/** System files, and the sources that assertions and stack traces name. */
const NOT_DATA =
  /^\/(?:dev(?!\/shm\/)|proc|sys|etc|var\/tmp|(?:usr\/(?:local\/)?)?(?:s?bin|lib\w*|include))(?:\/|$)|^\/usr\/\w+$|\.(?:[ch](?:pp|c|xx)?|rs|go|py|f\w*\d|f)$/i
const MAX_OUTPUT_BYTES = 4096
const MAX_PATHS = 3

/**
 * Returns advice on the paths that exist here, and that the end of the task's output names, or else the program itself.
 * @param sent the paths of the option `absoluteFiles`
 */
export function adviseOnAbsolutePaths(
  { stdout, stderr }: Pick<ProgramOutput, 'stdout' | 'stderr'>,
  module: Uint8Array,
  sent: readonly string[] = [],
): string | undefined {
  const isSent = (path: string): boolean =>
    sent.some((one) => `${path}/`.startsWith(one.replace(/\/*$/, '/')))
  const find = (bytes: Uint8Array): string[] =>
    [...new Set(Buffer.from(bytes).toString('latin1').match(ABSOLUTE_PATH))].filter(
      (path) =>
        !HIDDEN.test(path) &&
        path !== homedir() &&
        !NOT_DATA.test(path) &&
        !isSent(path) &&
        tryStat(path) !== undefined,
    )
  const printed = [stderr, stdout].flatMap((bytes) => find(bytes.subarray(-MAX_OUTPUT_BYTES)))
  const paths = [...new Set(printed.length > 0 ? printed : find(module))].slice(0, MAX_PATHS)
  if (paths.length === 0) return undefined
  return `The program names ${paths.join(', ')}, which a task cannot open. If it needs that, and volunteers may see it, add --absolute-files ${paths.map(shellQuote).join(' ')}`
}
