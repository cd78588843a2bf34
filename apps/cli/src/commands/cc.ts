import { Command } from 'commander'
import { printNote, writeStderr, writeStdout } from '../terminal/output.ts'

const COMPILERS = { cc: ['C', 'CC'], 'c++': ['C++', 'CXX'], f77: ['Fortran 77', 'FC'] } as const

/** The entries for the compilers in the help text. The commands themselves are run by {@link runCompiler}. */
export function createCompilerCommands(): Command[] {
  return Object.entries(COMPILERS).map(([name, [language, variable]]) =>
    new Command(name)
      .description(`compile a ${language} program as a task: make ${variable}="askee ${name}"`)
      .argument('<arguments...>', 'files and options, as for gcc or clang'),
  )
}

/**
 * Runs one of the compilers, and returns false for any other command. The arguments bypass the parser (commander), which
 * would otherwise handle compiler options such as `--version` itself.
 */
export async function runCompiler([name = '', ...args]: readonly string[]): Promise<boolean> {
  const wantsHelp = args.length === 0 || (args.length === 1 && ['--help', '-h'].includes(args[0] as string))
  if (!Object.hasOwn(COMPILERS, name) || wantsHelp) return false
  const toolchain = await import('@askee/toolchain')
  const output = { note: printNote, stdout: writeStdout, stderr: writeStderr }
  process.exitCode = await toolchain.runCompiler(name as keyof typeof COMPILERS, args, output)
  return true
}
