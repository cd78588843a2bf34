/** Ten small programs of different fields, chosen before any was tried. Each is built with the command of the manual. */
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { CompilerCommands, ProgramJob, ThirdPartyProgram } from './catalog.ts'

const make = ({ cc, cxx }: CompilerCommands, targets = ''): string =>
  `make CC="${cc}" CXX="${cxx}" ${targets}`

function configure({ cc, cxx, isNative }: CompilerCommands): string {
  return `./configure ${isNative ? '' : '--host=none '}--disable-shared CC="${cc}" CXX="${cxx}"`
}

/** A job on files of the source package. */
export function onSamples(
  paths: readonly string[],
  job: Omit<ProgramJob, 'files'>,
): ThirdPartyProgram['job'] {
  return (_scale, source) => ({
    ...job,
    files: Object.fromEntries(
      paths.map((path) => [basename(path), readFileSync(join(source, path), 'utf8')]),
    ),
  })
}

const YAGI_ANTENNA = `CM Three elements above real ground
CE
GW 1 21 -0.4 -0.52 3 -0.4 0.52 3 0.003
GW 2 21 0 -0.49 3 0 0.49 3 0.003
GW 3 21 0.3 -0.46 3 0.3 0.46 3 0.003
GE 1
GN 0 0 0 0 13 0.005
EX 0 2 11 0 1 0
FR 0 3 0 0 144 1
RP 0 8 4 1000 10 10 10 45
EN
`

export const SURVEY_PROGRAMS: readonly ThirdPartyProgram[] = [
  {
    name: 'ent',
    source: { name: 'ent' },
    // Without its manual page, which needs AsciiDoc.
    buildCommand: (tools) => make(tools, '-o ent.1'),
    executable: 'ent',
    job: onSamples(['ent.html'], { args: ['ent.html', '-c'] }),
  },
  {
    name: 'minpack',
    source: { name: 'minpack' },
    // The authors' test driver for nonlinear least squares.
    buildCommand: ({ fc }) =>
      `cp ex/file17 driver.f && ${fc} -o lmder driver.f lmder1.f lmder.f lmpar.f qrfac.f qrsolv.f enorm.f dpmpar.f`,
    executable: 'lmder',
    differsFromNative: true,
    job: onSamples(['ex/file22'], { args: [], stdin: 'file22' }),
  },
  {
    name: 'cliquer',
    source: { name: 'cliquer' },
    // The native executable must not depend on a shared library in the build folder.
    buildCommand: (tools) =>
      tools.isNative ? `${tools.cc} -o cliquer cl.c cliquer.c graph.c reorder.c` : make(tools),
    executable: 'cliquer',
    job: onSamples(['testcase-small.a'], { args: ['testcase-small.a', '-q', '-q', '-a', '-m', '2'] }),
  },
  {
    name: 'aa',
    source: { name: 'astronomical-almanac' },
    buildCommand: make,
    executable: 'aa',
    debianBinary: 'usr/bin/aa',
    job: onSamples(['aa.ini', 'aa.que', 'star.cat', 'orbit.cat'], { args: [], stdin: 'aa.que' }),
  },
  {
    name: 'nec2c',
    source: { name: 'nec2c' },
    buildCommand: (tools) => `autoreconf -i && ${configure(tools)} && make`,
    executable: 'nec2c',
    debianBinary: 'usr/bin/nec2c',
    job: () => ({
      args: ['-i', 'yagi.nec', '-o', 'yagi.out'],
      files: { 'yagi.nec': YAGI_ANTENNA },
      resultFile: 'yagi.out',
      varyingLines: /msec/,
    }),
  },
  {
    name: 'abc2midi',
    source: { name: 'abcmidi' },
    buildCommand: (tools) => `autoreconf -i && ${configure(tools)} && make abc2midi`,
    executable: 'abc2midi',
    debianBinary: 'usr/bin/abc2midi',
    job: onSamples(['samples/coleraine.abc'], {
      args: ['coleraine.abc', '-o', 'tune.mid'],
      resultFile: 'tune.mid',
    }),
  },
  {
    name: 'voro++',
    source: { name: 'voro++' },
    buildCommand: (tools) =>
      tools.isNative ? `${tools.cxx} -o src/voro++ src/voro++.cc src/cmd_line.cc` : make(tools, '-C src'),
    executable: 'src/voro++',
    job: onSamples(['examples/basic/pack_ten_cube'], {
      args: ['-c', '%i %v %F %s %n', '-5', '5', '-5', '5', '0', '10', 'pack_ten_cube'],
      resultFile: 'pack_ten_cube.vol',
    }),
  },
  {
    name: 'aragorn',
    source: { name: 'aragorn' },
    buildCommand: ({ cc }) => `${cc} -o aragorn *.c`,
    executable: 'aragorn',
    debianBinary: 'usr/bin/aragorn',
    job: onSamples(['debian/tests/testseq.fasta'], {
      args: ['-e', 'testseq.fasta'],
      varyingLines: /^Configuration:/,
    }),
  },
  {
    name: 'palp',
    source: { name: 'palp' },
    buildCommand: (tools) => make(tools, 'poly'),
    executable: 'poly.x',
    debianBinary: 'usr/bin/poly-6d.x',
    job: () => ({
      args: ['-gve', 'weights'],
      files: { weights: '5 1 1 1 1 1\n18 1 1 1 6 9\n84 1 1 12 28 42\n3486 41 42 498 1162 1743\n' },
    }),
  },
  {
    name: 'mathomatic',
    source: { name: 'mathomatic' },
    buildCommand: (tools) => make(tools, 'mathomatic'),
    executable: 'mathomatic',
    debianBinary: 'usr/bin/mathomatic',
    job: () => ({
      args: [
        '-t',
        '-e',
        'y=(x^3-a^3)/(x-a)',
        'simplify',
        'solve x',
        'derivative y',
        'factor number 600851475143',
      ],
      files: {},
    }),
  },
]
