/** Third-party programs: how each is built, and the job that it runs. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { downloadBinaryPackage, type SourcePackage } from './debian.ts'
import {
  generateGenomeFromTemplate,
  generateLongDnaReads,
  generateProteinAlignment,
  seededRandom,
} from './sequences.ts'

/** One run of a program. */
export interface ProgramJob {
  readonly args: readonly string[]
  /** Contents of the files in the working directory, by name. */
  readonly files: Readonly<Record<string, string>>
  /** The one of `files` that is standard input. */
  readonly stdin?: string
  /** The created file that holds the result. Default: standard output. */
  readonly resultFile?: string
  /** Arguments of an earlier run, whose output files this one reads. */
  readonly setup?: readonly string[]
  /** The place where that run's files are known to differ from the native ones, as `--compare-with` names it. */
  readonly setupDifference?: string
  /** The expected exit code. Default 0. */
  readonly exitCode?: number
  /** Matches the output lines that are left out of the comparison, because they contain timings or the program's path. */
  readonly varyingLines?: RegExp
  /** The decimal places to which numbers are rounded for the comparison. Default: no rounding. */
  readonly decimals?: number
}

/** The compilers of one build. */
export interface CompilerCommands {
  readonly cc: string
  readonly cxx: string
  readonly fc: string
  readonly isNative: boolean
}

export interface ThirdPartyProgram {
  readonly name: string
  /** Absent if the build command downloads the sources, as `go` and `cargo` do. */
  readonly source?: SourcePackage
  /** Returns the shell command that builds the program in a copy of its sources. */
  buildCommand(tools: CompilerCommands): string | Promise<string>
  /** Path of the built executable, relative to the sources. */
  readonly executable: string
  /** Path of the executable in Debian's binary package. If set, it is used instead of a slow native build. */
  readonly debianBinary?: string
  /** The name of that binary package. Default: that of the source package. */
  readonly debianPackage?: string
  /** Whether the task is known to give other output, which `askee run --compare-with` must report. */
  readonly differsFromNative?: boolean
  job(scale: number, source: string): ProgramJob
}

export const FASTTREE_PROGRAM: ThirdPartyProgram = {
  name: 'fasttree',
  source: { name: 'fasttree' },
  buildCommand: ({ cc }) => `make CC="${cc}" fasttree`,
  executable: 'fasttree',
  job: (scale) => ({
    args: ['-quiet', '-nopr', 'family.fasta'],
    files: { 'family.fasta': generateProteinAlignment(Math.round(120 * scale), 300) },
  }),
}

const PRODIGAL: ThirdPartyProgram = {
  name: 'prodigal',
  source: { name: 'prodigal' },
  // training.c is 25 MB of tables that the job does not use, and gcc needs minutes to optimize it.
  buildCommand: ({ cc, isNative }) => `${isNative ? 'make training.o && ' : ''}make CC="${cc}"`,
  executable: 'prodigal',
  job: (scale, source) => {
    const template = readFileSync(join(source, 'debian/tests/test-data/genome.fna'), 'utf8')
    return {
      args: ['-q', '-f', 'gff', '-i', 'genome.fna'],
      files: { 'genome.fna': generateGenomeFromTemplate(template, Math.round(2_500_000 * scale)) },
    }
  },
}

const MINIMAP2: ThirdPartyProgram = {
  name: 'minimap2',
  source: { name: 'minimap2' },
  // Debian builds it with this makefile. The other one detects the CPU in x86 assembly.
  buildCommand: async ({ cc }) =>
    `make -f Makefile.simde CC="${cc}" INCLUDES=-I${await downloadSimdeHeaders()}`,
  executable: 'minimap2',
  job: (scale) => {
    const { reference, reads } = generateLongDnaReads(2_000_000, Math.round(1_300 * scale))
    return {
      args: ['-c', '-x', 'map-ont', '-v', '1', 'reference.fasta', 'reads.fasta'],
      files: { 'reference.fasta': reference, 'reads.fasta': reads },
    }
  },
}

const LUA: ThirdPartyProgram = {
  name: 'lua',
  // Debian's patches make it a shared library.
  source: { name: 'lua5.4', isUpstream: true },
  buildCommand: ({ cc }) => `make linux CC="${cc}"`,
  executable: 'src/lua',
  job: (scale) => ({
    args: ['-e', "print(pcall(error, 'caught'))", 'epidemic.lua', String(Math.ceil(16 * scale))],
    files: { 'epidemic.lua': script('epidemic.lua') },
  }),
}

const SQLITE_OPTIONS = ['THREADSAFE=0', 'TEMP_STORE=3', 'OMIT_LOAD_EXTENSION', 'OMIT_WAL', 'OMIT_POPEN']

const SQLITE: ThirdPartyProgram = {
  name: 'sqlite',
  source: { name: 'sqlite3' },
  buildCommand: ({ cc }) =>
    `(test -f shell.c || (./configure && make sqlite3.c shell.c)) && ${cc} -o sqlite3 sqlite3.c shell.c -lm ${SQLITE_OPTIONS.map((option) => `-DSQLITE_${option}`).join(' ')}`,
  executable: 'sqlite3',
  job: (scale) => ({
    args: [
      ...['-bail', '-init', 'empty.sql', ':memory:'],
      ...[`.parameter set @rows ${Math.round(500_000 * scale)}`, '.read observations.sql'],
    ],
    // Without -init the shell would read the user's ~/.sqliterc.
    files: { 'empty.sql': '', 'observations.sql': script('observations.sql') },
  }),
}

const SEQTK: ThirdPartyProgram = {
  name: 'seqtk',
  source: { name: 'seqtk', release: 'trixie' },
  buildCommand: ({ cc }) => `make CC="${cc}"`,
  executable: 'seqtk',
  job: (scale) => ({
    args: ['sample', '-s', '7', 'reads.fasta', '0.1'],
    files: { 'reads.fasta': generateLongDnaReads(200_000, Math.round(1_000 * scale)).reads },
  }),
}

const BWA: ThirdPartyProgram = {
  name: 'bwa',
  source: { name: 'bwa', release: 'trixie', isUpstream: true },
  buildCommand: ({ cc }) => `make CC="${cc}"`,
  executable: 'bwa',
  job: (scale) => {
    const { reference, reads } = generateLongDnaReads(500_000, Math.round(100 * scale))
    return {
      setup: ['index', 'reference.fasta'],
      setupDifference: 'file reference.fasta.sa, byte 45',
      // Small batches make its reading and mapping threads wait for each other.
      args: ['mem', '-t', '2', '-K', '50000', 'reference.fasta', 'reads.fasta'],
      files: { 'reference.fasta': reference, 'reads.fasta': reads },
      varyingLines: /^@PG/,
    }
  },
}

const CADICAL: ThirdPartyProgram = {
  name: 'cadical',
  source: { name: 'cadical' },
  // Its configure script runs the programs that it compiles, so that step uses this machine's compiler.
  // Its radix sort shifts a mask out of a size_t at the end of its loop, and then does not use it.
  buildCommand: ({ cxx }) =>
    `./configure && make CXX="${cxx}${cxx.startsWith('askee') ? ' -fno-long-checks' : ''}" cadical`,
  executable: 'build/cadical',
  debianBinary: 'usr/bin/cadical',
  job: (scale) => ({
    args: ['-q', 'formula.cnf'],
    files: { 'formula.cnf': satisfiableFormula(Math.round(300 + 100 * scale)) },
    exitCode: 10,
  }),
}

const HMMER: ThirdPartyProgram = {
  name: 'hmmer',
  source: { name: 'hmmer' },
  buildCommand: ({ cc }) =>
    [
      `autoconf && ./configure CC="${cc}" --host=wasm32`,
      // This file detects the CPU in x86 assembly. hmmsearch does not use it.
      `make -C easel esl_cpu.o CPPFLAGS="'-D__asm__(...)='"`,
      'make -C easel libeasel.a',
      // Debian links every program with libdivsufsort, which only makehmmerdb needs.
      'make -C src hmmsearch LIBS="-lhmmer -leasel"',
    ].join(' && '),
  executable: 'src/hmmsearch',
  debianBinary: 'usr/bin/hmmsearch',
  differsFromNative: true,
  job: (_scale, source) => {
    const files = ['globins4.hmm', 'globins45.fa']
    return {
      // It starts its threads through a function pointer of another type, which traps in WebAssembly.
      args: ['--cpu', '0', ...files],
      files: Object.fromEntries(
        files.map((name) => [name, readFileSync(join(source, 'tutorial', name), 'utf8')]),
      ),
      varyingLines: /^# (?:CPU time|Mc\/sec|\S+ :: )/,
    }
  },
}

export const WELL_KNOWN_PROGRAMS: readonly ThirdPartyProgram[] = [
  ...[FASTTREE_PROGRAM, PRODIGAL, MINIMAP2, LUA, SQLITE],
  ...[SEQTK, BWA, CADICAL, HMMER],
]

/** Returns the named ones of `programs`, or all for an empty list. */
export function selectPrograms(
  names: readonly string[],
  programs: readonly ThirdPartyProgram[] = WELL_KNOWN_PROGRAMS,
): readonly ThirdPartyProgram[] {
  if (names.length === 0) return programs
  return names.map((name) => {
    const program = programs.find((candidate) => candidate.name === name)
    if (program !== undefined) return program
    throw new Error(`expected one of ${programs.map((known) => known.name).join(', ')}, received ${name}`)
  })
}

/** Returns the folder with SIMDe's headers, which Debian's patches use in place of x86 intrinsics. */
export async function downloadSimdeHeaders(): Promise<string> {
  return join(await downloadBinaryPackage('libsimde-dev'), 'usr/include')
}

function script(name: string): string {
  return readFileSync(join(import.meta.dirname, name), 'utf8')
}

/**
 * Generates a random 3-SAT formula in DIMACS format. Setting the odd variables to true and the even ones to false satisfies it.
 */
function satisfiableFormula(variables: number): string {
  const random = seededRandom(0x5eed0004)
  const literal = (): number => (1 + Math.floor(random() * variables)) * (random() < 0.5 ? -1 : 1)
  const clauses: string[] = []
  while (clauses.length < 4.2 * variables) {
    const clause = [literal(), literal(), literal()]
    if (clause.some((one) => one > 0 === (one % 2 !== 0))) clauses.push(`${clause.join(' ')} 0\n`)
  }
  return `p cnf ${variables} ${clauses.length}\n${clauses.join('')}`
}
