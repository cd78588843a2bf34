/** The programs that the benchmark M-19 measures. At scale 1, each native build takes one to two seconds of CPU time. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { downloadSimdeHeaders, selectPrograms, type ThirdPartyProgram } from './catalog.ts'
import { generateProteinAlignment, seededRandom } from './sequences.ts'

const NEC2C: ThirdPartyProgram = {
  name: 'nec2c',
  source: { name: 'nec2c' },
  buildCommand: ({ cc }) => `${cc} -DPACKAGE_STRING='"nec2c"' -o nec2c *.c -lm`,
  executable: 'nec2c',
  job: (scale) => {
    const wires = Array.from({ length: 15 }, (_, index) => {
      const [x, y] = [0.35 * index, 0.51 - 0.007 * index].map((meters) => meters.toFixed(3))
      return `GW ${index + 1} 31 ${x} -${y} 3 ${x} ${y} 3 0.003`
    })
    const cards = [
      ...['CM A Yagi antenna above real ground', 'CE', ...wires, 'GE 1', 'GN 0 0 0 0 13 0.005'],
      ...['EX 0 2 16 0 1 0', `FR 0 ${Math.ceil(10 * scale)} 0 0 140 0.5`, 'RP 0 8 4 1000 10 10 10 45', 'EN'],
    ]
    return {
      args: ['-i', 'yagi.nec', '-o', 'yagi.out'],
      files: { 'yagi.nec': `${cards.join('\n')}\n` },
      resultFile: 'yagi.out',
      varyingLines: /msec/,
    }
  },
}

const AUTODOCK: ThirdPartyProgram = {
  name: 'autodock',
  source: { name: 'autodocksuite' },
  // The sources and flags of its Makefile.am.
  buildCommand: ({ cxx }) =>
    [
      'cd autodock && rm call_cpso.cc call_gs.cc test_times.cc',
      'sh paramdat2h.csh AD4_parameters.dat AD4.1_bound.dat > default_parameters.h',
      `${cxx} -w -O3 -I. -DNOSQRT -DUSE_DOUBLE -DUSE_8A_NBCUTOFF -DUSE_INT_AS_FOURBYTELONG -DHAVE_TIMES -DHAVE_SYSCONF -DHAVE_GETRUSAGE -DHAVE_GETPID -DPACKAGE_BUGREPORT='""' -o autodock4 *.cc`,
    ].join(' && '),
  executable: 'autodock/autodock4',
  debianBinary: 'usr/bin/autodock4',
  debianPackage: 'autodock',
  job: (scale, source) => {
    const folder = join(source, 'autodock/Tests')
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
    const data = readdirSync(folder).filter((name) => /^1pgp_(?:lig\.|rec\.(?:\w+\.map$|maps))/.test(name))
    const parameters = read('1pgp.dpf')
      .replace(/^parameter_file.*/m, '')
      .replace('outlev 0', 'outlev adt')
      .replace('ga_num_evals 250', 'ga_num_evals 50000')
      .replace('ga_num_generations 4', 'ga_num_generations 27000')
      .replace('ga_run 1', `ga_run ${Math.ceil(6 * scale)}`)
    return {
      args: ['-p', 'dock.dpf', '-l', 'dock.dlg'],
      files: { ...Object.fromEntries(data.map((name) => [name, read(name)])), 'dock.dpf': parameters },
      resultFile: 'dock.dlg',
      // Only the docked poses and their energies are compared.
      varyingLines: /^(?!DOCKED)/,
    }
  },
}

const RAXML: ThirdPartyProgram = {
  name: 'raxml',
  source: { name: 'raxml', release: 'trixie' },
  // The variant without SSE intrinsics.
  buildCommand: async ({ cc }) => `make -f Makefile.gcc CC="${cc} -I${await downloadSimdeHeaders()}"`,
  executable: 'raxmlHPC',
  job: (scale) => ({
    args: ['-m', 'PROTGAMMAWAG', '-p', '7', '-s', 'family.fasta', '-n', 'tree'],
    files: { 'family.fasta': generateProteinAlignment(10, Math.ceil(160 * scale)) },
    resultFile: 'RAxML_bestTree.tree',
    // glibc's exp and log use fused multiply-add, which changes the branch lengths from the eighth place on.
    decimals: 5,
  }),
}

const GOPHERSAT: ThirdPartyProgram = {
  name: 'gophersat',
  buildCommand: ({ isNative }) =>
    [
      'go mod init build && go get github.com/crillab/gophersat@v1.4.0',
      `${isNative ? '' : 'GOOS=wasip1 GOARCH=wasm '}go build -buildvcs=false -o gophersat github.com/crillab/gophersat`,
    ].join(' && '),
  executable: 'gophersat',
  job: (scale) => {
    // Random 3-SAT just above the threshold of satisfiability. The time doubles with about 15 more variables.
    const variables = Math.round(220 + 15 * Math.log2(scale))
    const random = seededRandom(0x5eed0005)
    const clauses = Array.from({ length: Math.round(4.4 * variables) }, () => {
      const chosen = new Set<number>()
      while (chosen.size < 3) chosen.add(1 + Math.floor(random() * variables))
      return `${Array.from(chosen, (variable) => (random() < 0.5 ? -variable : variable)).join(' ')} 0\n`
    })
    return {
      args: ['formula.cnf'],
      files: { 'formula.cnf': `p cnf ${variables} ${clauses.length}\n${clauses.join('')}` },
    }
  },
}

const PROBCONS: ThirdPartyProgram = {
  name: 'probcons',
  source: { name: 'probcons' },
  buildCommand: ({ cxx }) => `make CXX="${cxx}" probcons`,
  executable: 'probcons',
  job: (scale) => ({
    args: ['family.fasta'],
    files: {
      'family.fasta': generateProteinAlignment(Math.ceil(13 * Math.sqrt(scale)), 300).replaceAll('-', ''),
    },
  }),
}

const VORO: ThirdPartyProgram = {
  name: 'voro++',
  source: { name: 'voro++' },
  buildCommand: ({ cxx }) => `${cxx} -o voro++ src/voro++.cc src/cmd_line.cc`,
  executable: 'voro++',
  job: (scale) => {
    const random = seededRandom(0x5eed0006)
    const particles = Array.from(
      { length: Math.ceil(80_000 * scale) },
      (_, id) => `${id} ${[random(), random(), random()].map((value) => value.toFixed(6)).join(' ')}\n`,
    )
    return {
      args: ['-p', '-c', '%i %v %s', '0', '1', '0', '1', '0', '1', 'gas'],
      files: { gas: particles.join('') },
      resultFile: 'gas.vol',
    }
  },
}

const CLIQUER: ThirdPartyProgram = {
  name: 'cliquer',
  source: { name: 'cliquer' },
  buildCommand: ({ cc }) => `${cc} -o cliquer cl.c cliquer.c graph.c reorder.c`,
  executable: 'cliquer',
  job: (scale) => {
    const vertices = Math.round(450 * scale ** (1 / 6))
    const random = seededRandom(0x5eed0007)
    const edges: string[] = []
    for (let from = 1; from <= vertices; from++)
      for (let to = 1; to < from; to++) if (random() < 0.5) edges.push(`e ${from} ${to}\n`)
    return {
      args: ['-q', '-q', '-u', 'graph'],
      files: { graph: `p edge ${vertices} ${edges.length}\n${edges.join('')}` },
    }
  },
}

const ZOPFLI: ThirdPartyProgram = {
  name: 'zopfli',
  buildCommand: ({ isNative }) =>
    `cargo install zopfli --version 0.8.1 --locked --root .${isNative ? '' : ' --target wasm32-wasip1 --config profile.release.overflow-checks=true && mv bin/zopfli.wasm bin/zopfli'}`,
  executable: 'bin/zopfli',
  job: (scale) => ({
    args: ['family.fasta'],
    files: { 'family.fasta': generateProteinAlignment(Math.ceil(2000 * scale), 300) },
    resultFile: 'family.fasta.gz',
  }),
}

/** The catalog's jobs take about four seconds. */
function withShorterJob(program: ThirdPartyProgram): ThirdPartyProgram {
  return { ...program, job: (scale, source) => program.job(0.45 * scale, source) }
}

/** Programs that are never profiled or tuned for, so that they estimate the speed of a program that Askee has not seen. */
export const HELD_OUT_PROGRAMS: readonly ThirdPartyProgram[] = [PROBCONS, VORO, CLIQUER, ZOPFLI]

export const BENCHMARK_PROGRAMS: readonly ThirdPartyProgram[] = [
  ...[NEC2C, AUTODOCK, RAXML, GOPHERSAT],
  ...selectPrograms(['fasttree', 'minimap2', 'lua', 'sqlite']).map(withShorterJob),
  ...HELD_OUT_PROGRAMS,
]
