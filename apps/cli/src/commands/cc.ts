import { Command } from 'commander'

const COMPILERS = { cc: 'C', 'c++': 'C++' } as const

/** `askee cc` and `askee c++`, as help lists them. {@link runCompiler} runs them. */
export function compilerCommands(): Command[] {
  return Object.entries(COMPILERS).map(([name, language]) =>
    new Command(name)
      .description(
        `compile a ${language} program as a task: make ${name === 'cc' ? 'CC' : 'CXX'}="askee ${name}"`,
      )
      .argument('<arguments...>', 'files and options, as for gcc or clang'),
  )
}

/**
 * Runs a compiler command, and returns false for any other. The arguments bypass commander, which would take `--version`
 * and others for its own.
 */
export async function runCompiler([name = '', ...args]: readonly string[]): Promise<boolean> {
  const wantsHelp = args.length === 0 || (args.length === 1 && ['--help', '-h'].includes(args[0] as string))
  if (!Object.hasOwn(COMPILERS, name) || wantsHelp) return false
  const { runCompilerCommand: compile } = await import('../toolchain/compile.ts')
  process.exitCode = await compile(args, name === 'c++')
  return true
}
