/** Fortran 77: the user's f2c translates it to C, and the program is linked with f2c's library. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { AskeeError } from '@askee/core'
import { ensureCachedFolder } from './cache.ts'
import { type PinnedSource, unpackSource } from './download.ts'
import { F2C_REMEDY } from './fortran/tools.ts'
import { filesIn, REVISION, RUNTIME, resolveCompilerFlags } from './libraries.ts'
import { reportProgress, type ToolchainOutput } from './output.ts'
import { applyPatches, readPatches } from './patches.ts'
import { buildLibrary, type ZigInstallation } from './zig.ts'

/** The authors' sources of libf2c, as Debian and Ubuntu distribute them. */
const LIBF2C: PinnedSource = {
  debian: 'libf/libf2c2/libf2c2_20140711.orig.tar.xz',
  sha256: '348c21e93752fd93d80ac5cc75f2e34e09bd7de3ae1aa3539eb8005c5a7e61d6',
}

const F2C_FLAGS = [
  // As with gfortran, intrinsic functions of REAL values have single precision, and a backslash is an ordinary character.
  ...['-r', '-!bs'],
  // Tables for large programs.
  ...['-Nn10007', '-Nx5000', '-Nq2000', '-Nc200', '-NC999'],
]

/** f2c's equivalents of gfortran's options. */
const F2C_OPTIONS: readonly (readonly [RegExp, string])[] = [
  [/^-ffixed-line-length-(?!72$)/, '-f'],
  [/^-f(?:default-real-8|real-4-real-8)$/, '-r8'],
  [/^-fimplicit-none$/, '-u'],
  [/^-f(?:bounds-check|check=(?:all|bounds))$/, '-C'],
  [/^-frecursive$/, '-a'],
  [/^-w$/, '-w'],
]
/** Options that change a program's meaning, and that f2c lacks. */
const UNSUPPORTED_OPTIONS =
  /^-f(?:free-form|default-integer-8|integer-4-.*|convert=(?:big-endian|swap)|backslash|d-lines-as-code|no-underscoring)$/

/** Marks the record of a COMMON block's name and size that each object file contains. */
export const COMMON_TAG = 'askee-common:'

/**
 * Translates Fortran to C, which needs `-fcommon` and the headers of {@link buildLibf2c}.
 * @param path names the source in messages, and its folder is searched for included files
 * @throws AskeeError if f2c is missing, or refuses the source or an option
 */
export function translateFortran(
  path: string,
  text: Uint8Array,
  flags: readonly string[],
  report: ToolchainOutput,
): string {
  const options = flags.flatMap((flag, index) => {
    if (UNSUPPORTED_OPTIONS.test(flag))
      throw new AskeeError('cli/usage', `${flag} is not supported: Askee compiles Fortran 77 with f2c`)
    if (flag.startsWith('-I')) return [flag === '-I' ? `-I${flags[index + 1]}` : flag]
    return F2C_OPTIONS.filter(([pattern]) => pattern.test(flag)).map(([, option]) => option)
  })
  const args = [...F2C_FLAGS, `-I${dirname(path)}/`, ...options]
  const { status, stdout, stderr } = spawnSync('f2c', args, { input: text, maxBuffer: 1 << 28 })
  if (!stderr) throw new AskeeError('cli/toolchain', `to compile ${path}, ${F2C_REMEDY}`)
  // f2c also lists the name of each routine.
  report.stderr(
    String(stderr)
      .replace(/^ {3}\S.*:\r?\n/gm, '')
      .replace(/^(?=Error|Warning)/gm, () => `${path}: `),
  )
  if (status !== 0)
    throw new AskeeError(
      'cli/toolchain',
      `f2c cannot translate ${path}. It knows only Fortran 77; use askee fc for Fortran 90 and later`,
    )
  const code = stdout.toString('latin1')
  const records = Array.from(code.matchAll(/^\} (\w+_);/gm), ([, name]) => {
    const type = '__attribute__((used)) static const struct { int size; char name[80]; }'
    return `${type} askee_${name} = {sizeof ${name}, "${COMMON_TAG}${name}"};\n`
  })
  const main =
    'int __f2c_main(int, char **);\nint main(int count, char **words) { return __f2c_main(count, words); }\n'
  return [code, ...records, code.includes('int MAIN__(') ? main : ''].join('')
}

/**
 * Returns C definitions of the COMMON blocks whose size differs between a linked program's files, each with its largest size.
 * The linker takes the first definition that it finds, so these must be linked first.
 */
export function defineLargestCommonBlocks(program: Buffer): string {
  const records = program.toString('latin1').matchAll(new RegExp(`${COMMON_TAG}(\\w+)`, 'g'))
  return Array.from(
    Map.groupBy(records, ([, name]) => name),
    ([name, group]) => {
      const sizes = new Set(group.map(({ index }) => program.readUInt32LE(index - 4)))
      return sizes.size > 1 ? `__attribute__((weak, aligned(16))) char ${name}[${Math.max(...sizes)}];\n` : ''
    },
  ).join('')
}

/**
 * Returns the members of the archives among `inputs` that initialize a COMMON block of a linked program. GNU ld loads them, but
 * wasm-ld is content with a weak definition, and would leave the block zero.
 */
export async function findBlockData(program: Buffer, inputs: readonly string[]): Promise<Buffer[]> {
  const records = program.toString('latin1').matchAll(new RegExp(`${COMMON_TAG}(\\w+)`, 'g'))
  const names = new Set(Array.from(records, ([, name]) => `.data.${name}`))
  if (names.size === 0) return []
  const members: Buffer[] = []
  for (const input of new Set(inputs)) {
    const archive = await readFile(input).catch(() => Buffer.alloc(0))
    if (archive.toString('latin1', 0, 8) !== '!<arch>\n') continue
    // Each member has an even offset, and follows a header of 60 bytes that ends with its size.
    for (let start = 68, size = 0; start < archive.length; start += size + (size % 2) + 60) {
      size = Number(/^\d+/.exec(archive.toString('latin1', start - 12, start - 2))?.[0])
      const member = archive.subarray(start, start + size)
      // An initialized variable has a data segment of its own.
      const segments = member.toString('latin1').match(/\.data\.\w+/g) ?? []
      if (segments.some((name) => names.has(name))) members.push(member)
    }
  }
  return members
}

/** Returns the folder with `libf2c.a` and `include/f2c.h`. */
export function buildLibf2c(zig: ZigInstallation, report: ToolchainOutput): Promise<string> {
  const patches = readPatches('f2c')
  const digest = hash('sha256', JSON.stringify(patches)).slice(0, 12)
  return ensureCachedFolder(`libf2c-${REVISION}-${digest}`, async (folder) => {
    reportProgress(report, 'Building the Fortran library. This happens only once, and takes up to a minute.')
    if (process.env.ASKEE_LIBF2C) await cp(process.env.ASKEE_LIBF2C, folder, { recursive: true })
    else await unpackSource(LIBF2C, folder)
    await cp(join(RUNTIME, 'fortran'), folder, { recursive: true })
    for (const [name, text] of await applyPatches(patches, folder)) await writeFile(join(folder, name), text)
    await mkdir(join(folder, 'include'))
    for (const name of ['f2c.h', 'signal1.h', 'sysdep1.h']) {
      const template = await readFile(join(folder, `${name}0`), 'utf8')
      await writeFile(join(folder, 'include', name), `#define INTEGER_STAR_8\n${template}`)
    }
    await writeFile(join(folder, 'arith.h'), '#define IEEE_8087\n')
    const flags = [
      ...(await resolveCompilerFlags(zig, false)),
      ...['-O2', '-std=gnu89', '-Iinclude', '-Dmain=__f2c_main', '-DAllow_TYQUAD', '-DUSE_CLOCK'],
      // 0.5 is printed with its zero, and dividing a complex number by zero is no error, as with gfortran.
      ...['-DWANT_LEAD_0', '-DIEEE_COMPLEX_DIVIDE'],
    ]
    // These two examine and configure the CPU.
    const sources = filesIn(folder, '*.c').filter((path) => !/(?:arithchk|uninit)\.c$/.test(path))
    await buildLibrary(zig, folder, 'f2c', sources, () => flags)
  })
}
