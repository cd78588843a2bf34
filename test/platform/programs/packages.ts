/** Six packages with build systems of their own, chosen before any was tried. Three need GSL, FFTW or GMP. */
import { shellQuote } from '@askee/core'
import type { CompilerCommands, ThirdPartyProgram } from './catalog.ts'
import { onSamples } from './survey.ts'

/** The same commands for both builds. They ask for static libraries, so that the native program can leave its build folder. */
function instructions(script: string): (tools: CompilerCommands) => string {
  return ({ isNative }) => (isNative ? script : `askee build sh -ec ${shellQuote(script)}`)
}

export const PACKAGE_PROGRAMS: readonly ThirdPartyProgram[] = [
  {
    name: 'glam2',
    source: { name: 'glam2', isUpstream: true },
    buildCommand: instructions('make -C src glam2fft'),
    executable: 'src/glam2fft',
    job: onSamples(['examples/crp0.s'], {
      args: ['-r', '1', '-n', '200', '-x', '2', 'n', 'crp0.s'],
      varyingLines: /glam2.* -r 1/,
    }),
  },
  {
    name: 'erfa',
    source: { name: 'erfa', release: 'trixie', isUpstream: true },
    buildCommand: instructions('meson setup out --default-library static && ninja -C out src/t_erfa_c'),
    executable: 'out/src/t_erfa_c',
    // Its own validation. With --verbose it prints 20 digits, of which the last differ.
    job: () => ({ args: [], files: {} }),
  },
  {
    name: 'divsufsort',
    source: { name: 'libdivsufsort' },
    buildCommand: instructions('./configure --disable-shared && make'),
    executable: 'examples/bwt',
    job: onSamples(['configure'], { args: ['configure', 'transformed'], resultFile: 'transformed' }),
  },
  {
    name: 'kalign',
    source: { name: 'kalign', release: 'trixie', isUpstream: true },
    buildCommand: instructions(
      'cmake -B out -DBUILD_SHARED_LIBS=OFF && cmake --build out --target kalign-bin',
    ),
    executable: 'out/src/kalign',
    job: onSamples(['tests/data/BB30014.tfa'], {
      args: ['-i', 'BB30014.tfa', '-o', 'aligned'],
      resultFile: 'aligned',
    }),
  },
  {
    name: 'cddlib',
    source: { name: 'cddlib', isUpstream: true },
    // Without its manual, which needs LaTeX.
    buildCommand: instructions(
      './bootstrap && ./configure --disable-shared && make -C lib-src && make -C src scdd_gmp',
    ),
    executable: 'src/scdd_gmp',
    job: onSamples(['examples-ine/kkd38_6.ine'], {
      args: ['kkd38_6.ine'],
      resultFile: 'kkd38_6.ext',
      varyingLines: /^\*/,
    }),
  },
  {
    name: 'dieharder',
    source: { name: 'dieharder', isUpstream: true },
    buildCommand: instructions('autoreconf -i && ./configure --disable-shared && make'),
    executable: 'dieharder/dieharder',
    job: () => ({
      args: '-g 13 -S 1 -s 1 -d 0 -p 10 -D test_name -D pvalues -D assessment'.split(' '),
      files: {},
    }),
  },
]
