import { Command } from 'commander'
import { printNpxHint } from '../../terminal/hints.ts'
import { writeStderr, writeStdout } from '../../terminal/output.ts'

const COMPILERS = {
  cc: ['C', 'CC'],
  'c++': ['C++', 'CXX'],
  f77: ['Fortran 77', 'FC'],
  fc: ['Fortran 90 to 2008', 'FC'],
} as const

/** The entries for `build` and the compilers in the help text. The commands themselves are run by {@link runCompiler}. */
export function createCompilerCommands(): Command[] {
  const build = new Command('build')
    .description('run a step of a build so that it makes tasks: askee build ./configure, askee build make')
    .argument('<command...>', 'configure, make, cmake, meson, ninja or a script, with its arguments')
  const compilers = Object.entries(COMPILERS).map(([name, [language, variable]]) =>
    new Command(name)
      .description(`compile a ${language} program as a task: make ${variable}="askee ${name}"`)
      .argument('<arguments...>', 'files and options, as for gcc or clang'),
  )
  return [build, ...compilers]
}

/**
 * Runs `build` or one of the compilers, and returns false for any other command. The arguments bypass the parser (commander), which
 * would otherwise handle compiler options such as `--version` itself.
 */
export async function runCompiler([name = '', ...args]: readonly string[]): Promise<boolean> {
  const wantsHelp = args.length === 0 || (args.length === 1 && ['--help', '-h'].includes(args[0] as string))
  const isKnown = name === 'build' || Object.hasOwn(COMPILERS, name)
  if (name !== 'build-worker' && (!isKnown || wantsHelp)) return false
  const toolchain = await import('@askee/toolchain')
  const output = { note: printNpxHint, stdout: writeStdout, stderr: writeStderr }
  if (name === 'build') process.exitCode = await toolchain.runBuild(args, output)
  else if (isKnown)
    process.exitCode = await toolchain.runCompiler(name as keyof typeof COMPILERS, args, output)
  else
    toolchain.serveBuildCalls(
      async (...call) => (await import('./build-runner.ts')).runBuildProgram(...call),
      printNpxHint,
    )
  return true
}
