/** Notices a project that was configured for this machine. Its headers give `long` and pointers 8 bytes, where a task has 4. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { AskeeError } from '@askee/core'

const REMEDY =
  'Start from clean sources (make distclean, or a new build folder), and put askee build before each command: askee build ./configure && askee build make'

/** The file in which each build system records its C compiler. */
const RECORDED_COMPILERS = {
  'config.status': /^S\["CC"\]="(.+)"/m,
  'CMakeCache.txt': /^CMAKE_C(?:XX)?_COMPILER:\w+=(.+)/m,
  'meson-info/intro-compilers.json': /"host": \{.*?"exelist": \[(.*?)\]/s,
}

/** Describes the configuration in `folder`, if it was made with a compiler other than Askee's. */
export function describeHostConfiguration(folder: string): string | undefined {
  for (const [name, pattern] of Object.entries(RECORDED_COMPILERS)) {
    const path = join(folder, name)
    const text = existsSync(path) ? readFileSync(path, 'utf8') : ''
    const compiler = pattern.exec(text)?.[1]
    // Within askee build, `gcc` is Askee's compiler too, but autoconf records no path for it.
    if (compiler === undefined || compiler.includes('askee') || text.includes('S["host_alias"]="none"'))
      continue
    return `${path} was made for this computer, with ${compiler.trim()}, so it may record sizes and features that a task does not have. ${REMEDY}`
  }
  return undefined
}

/** @throws AskeeError `cli/usage` if the command would build in a folder that was configured for this machine */
export function assertNotConfiguredForHost(command: string, args: readonly string[]): void {
  if (!/^(?:g?make|ninja|cmake|meson)$/.test(basename(command))) return
  if (args.some((arg) => /clean$|^--(?:fresh|wipe)$/.test(arg))) return
  const named = args.map((arg, i) =>
    /^(?:-[CB]|--build)$/.test(args[i - 1] ?? '') ? arg : /^-[CB](.+)/.exec(arg)?.[1],
  )
  const isMake = basename(command).endsWith('make') && basename(command) !== 'cmake'
  let folder = resolve((isMake && args.includes('-B') ? undefined : named.find(Boolean)) ?? '.')
  // A subfolder's makefile belongs to the configuration of a folder above it.
  do {
    const description = describeHostConfiguration(folder)
    if (description !== undefined) throw new AskeeError('cli/usage', description)
    if (!isMake || folder === dirname(folder)) return
    folder = dirname(folder)
  } while (existsSync(join(folder, 'Makefile')))
}

const TYPES =
  '(?:UNSIGNED_?|U)?LONG(?:_?INT)?|(?:VOID|CHAR|INT)_?P(?:TR)?|POINTER|PTR|S?SIZE_?T|PTRDIFF_T|U?INTPTR_T'
const MACRO = `(?:\\w*_)?SIZE_?OF_?(?:${TYPES})`
/** Matches the definition of such a size as 8, in a file or a flag. The groups are the text before the 8, and the macro. */
const HOST_SIZE = new RegExp(`^((?:[ \\t]*#[ \\t]*define[ \\t]+|-D)(${MACRO})[ \\t=(]+)8\\b`, 'gim')

/**
 * Checks that a source does not depend on a size of this machine. A definition that is unused or disabled is harmless, so the
 * source is preprocessed twice: as it is, and with the task's sizes.
 * @param files the source and the project's headers that it includes
 * @param preprocess returns the preprocessed source for these flags, or undefined if that fails
 * @throws AskeeError `cli/usage`
 */
export async function assertNoHostSizes(
  files: readonly string[],
  flags: readonly string[],
  scratch: string,
  preprocess: (flags: readonly string[]) => Promise<string | undefined>,
): Promise<void> {
  if (flags.includes('-Wno-host-sizes')) return
  const found = new Set<string>()
  const correct = (text: string, place: string): string =>
    text.replace(HOST_SIZE, (_all, before: string, macro: string) => {
      found.add(`${macro} (${place})`)
      return `${before}4`
    })
  const corrected = flags.map((flag, i) =>
    flags[i - 1] === '-D' ? correct(`-D${flag}`, 'command line').slice(2) : correct(flag, 'command line'),
  )
  for (const [index, path] of [...new Set(files)].filter(existsSync).entries()) {
    const text = readFileSync(path, 'latin1')
    const [replacement, copy] = [correct(text, path), join(scratch, `corrected-${index}`)]
    if (replacement === text) continue
    writeFileSync(copy, replacement, 'latin1')
    corrected.push('-Xclang', '-remap-file', '-Xclang', `${path};${copy}`)
  }
  if (found.size === 0) return
  const [given, wanted] = [await preprocess(flags), await preprocess(corrected)]
  if (given === wanted) return
  throw new AskeeError(
    'cli/usage',
    `${files[0]} was configured for this computer, and could give wrong results: it depends on ${[...found].join(', ')} being 8, but long and pointers have 4 bytes in a task.\n${REMEDY}\nIf the value is intended, add -Wno-host-sizes`,
  )
}
