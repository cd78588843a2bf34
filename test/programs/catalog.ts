/** The third-party programs of the benchmarks: how each is compiled, and the job that it runs. */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { binaryPackage, runTool } from './debian.ts'
import { genomeFrom, longReads, proteinAlignment } from './sequences.ts'

/** One run of a program. Its result is its standard output. */
export interface Job {
  readonly args: readonly string[]
  /** Contents of the files in the working directory, by name. */
  readonly files: Readonly<Record<string, string>>
}

interface CompilerArguments {
  /** Source files and options for both compilers. */
  readonly args: readonly string[]
  readonly nativeArgs?: readonly string[]
  readonly wasiArgs?: readonly string[]
}

export interface Program {
  readonly name: string
  readonly sourcePackage: string
  /** Generates or downloads what the compilers need beyond the package in the folder `source`. */
  configure(source: string): Promise<CompilerArguments>
  job(scale: number, source: string): Job
}

const MISSING_POSIX = ['-include', 'missing-posix.h']

export const FASTTREE: Program = {
  name: 'fasttree',
  sourcePackage: 'fasttree',
  // Double precision, as Debian builds it. FastTree then uses no vector intrinsics.
  configure: async () => ({ args: ['fasttree.c', '-DUSE_DOUBLE'] }),
  job: (scale) => ({
    args: ['-quiet', '-nopr', 'family.fasta'],
    files: { 'family.fasta': proteinAlignment(Math.round(120 * scale), 300) },
  }),
}

const PRODIGAL: Program = {
  name: 'prodigal',
  sourcePackage: 'prodigal',
  configure: async (source) => {
    // training.c is 25 MB of tables that the job does not use, and gcc needs minutes to optimize it.
    if (!existsSync(join(source, 'training.o'))) await runTool('gcc', ['-O0', '-c', 'training.c'], source)
    return {
      args: cFiles(source, '.', ['training.c']),
      nativeArgs: ['training.o'],
      wasiArgs: ['training.c', '-include', 'overlapping-sprintf.h'],
    }
  },
  job: (scale, source) => {
    const template = readFileSync(join(source, 'debian/tests/test-data/genome.fna'), 'utf8')
    return {
      args: ['-q', '-f', 'gff', '-i', 'genome.fna'],
      files: { 'genome.fna': genomeFrom(template, Math.round(2_500_000 * scale)) },
    }
  },
}

const MINIMAP2: Program = {
  name: 'minimap2',
  sourcePackage: 'minimap2',
  // Both builds use the SSE2 kernels. SIMDe maps them to SSE2 itself, or to WebAssembly's vector instructions.
  configure: async (source) => ({
    args: [
      ...cFiles(source, '.', ['example.c', 'ksw2_dispatch.c']),
      ...['-DHAVE_KALLOC', '-DUSE_SIMDE', '-DSIMDE_ENABLE_NATIVE_ALIASES', '-DKSW_SSE2_ONLY'],
      `-I${join(await binaryPackage('libsimde-dev'), 'usr/include')}`,
    ],
    nativeArgs: ['-pthread'],
    wasiArgs: MISSING_POSIX,
  }),
  job: (scale) => {
    const { reference, reads } = longReads(2_000_000, Math.round(1_300 * scale))
    return {
      args: ['-c', '-x', 'map-ont', '-t', '1', '-v', '1', 'reference.fasta', 'reads.fasta'],
      files: { 'reference.fasta': reference, 'reads.fasta': reads },
    }
  },
}

const LUA: Program = {
  name: 'lua',
  sourcePackage: 'lua5.4',
  configure: async (source) => {
    // Debian's build generates this header, which only affects the search path of C modules.
    writeFileSync(join(source, 'src/lua5.4-deb-multiarch.h'), '#define DEB_HOST_MULTIARCH "none"\n')
    return { args: cFiles(source, 'src', ['luac.c']), wasiArgs: MISSING_POSIX }
  },
  job: (scale) => ({
    args: ['epidemic.lua', String(Math.ceil(16 * scale))],
    files: { 'epidemic.lua': script('epidemic.lua') },
  }),
}

const SQLITE: Program = {
  name: 'sqlite',
  sourcePackage: 'sqlite3',
  configure: async (source) => {
    if (!existsSync(join(source, 'shell.c'))) {
      await runTool('./configure', [], source)
      await runTool('make', ['sqlite3.c', 'shell.c'], source)
    }
    const options = ['THREADSAFE=0', 'TEMP_STORE=3', 'OMIT_LOAD_EXTENSION', 'OMIT_WAL', 'OMIT_POPEN']
    return {
      args: ['sqlite3.c', 'shell.c', ...options.map((option) => `-DSQLITE_${option}`)],
      wasiArgs: MISSING_POSIX,
    }
  },
  job: (scale) => ({
    args: [
      ...['-bail', '-init', 'empty.sql', ':memory:'],
      ...[`.parameter set @rows ${Math.round(500_000 * scale)}`, '.read observations.sql'],
    ],
    // Without -init the shell would read the user's ~/.sqliterc.
    files: { 'empty.sql': '', 'observations.sql': script('observations.sql') },
  }),
}

const PROGRAMS: readonly Program[] = [FASTTREE, PRODIGAL, MINIMAP2, LUA, SQLITE]

/** Returns the named programs, or all of them for an empty list. */
export function selectPrograms(names: readonly string[]): readonly Program[] {
  if (names.length === 0) return PROGRAMS
  return names.map((name) => {
    const program = PROGRAMS.find((candidate) => candidate.name === name)
    if (program !== undefined) return program
    throw new Error(`expected one of ${PROGRAMS.map((known) => known.name).join(', ')}, received ${name}`)
  })
}

function script(name: string): string {
  return readFileSync(join(import.meta.dirname, name), 'utf8')
}

function cFiles(source: string, folder: string, except: readonly string[] = []): string[] {
  return readdirSync(join(source, folder))
    .filter((name) => name.endsWith('.c') && !except.includes(name))
    .sort()
    .map((name) => join(folder, name))
}
