/** Makes a C or C++ program stop where the 32 bits of `long` would change its result. The checks are added before optimization. */
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { toolchainCachePath } from '../cache.ts'
import { isCxxSource, type SourceFile } from '../command-line.ts'
import { type Compilation, runClangChecked, ToolFailure, WITHOUT_OPTIMIZER } from '../compilation.ts'
import { RUNTIME } from '../libraries.ts'
import { enlargeAllocations } from './allocations.ts'
import { checkCasts } from './casts.ts'
import { diagnose } from './diagnostics.ts'
import { correctFormats } from './formats.ts'
import { checkLibraryCalls } from './library-calls.ts'
import { NO_LONG_CHECKS, REMEDY, TextModule } from './module.ts'
import { OperationChecker } from './operations.ts'
import { SANITIZERS } from './sanitizers.ts'
import { Sources } from './sources.ts'

/** Matches the definition of a thread-local variable that is not constant. */
const THREAD_LOCAL = /^@\S+ = (?!external)(?:\w+ )*thread_local\S* (?:\w+ )?global /

/**
 * Translates a source to LLVM code with the checks, and reports clang's warnings. Returns undefined if there is nothing to add.
 * @param object the later object file, from which clang derives the dependency file and its target
 * @param more further flags for the front end
 * @throws ToolFailure if the source does not compile, or has a constant or a pointer that needs a 64-bit `long`
 */
export async function emitCheckedCode(
  compilation: Compilation,
  source: SourceFile,
  object: string,
  more: readonly string[],
): Promise<SourceFile | undefined> {
  const { args, zig, scratch, report } = compilation
  // The checks need line tables with real paths. The linker would drop any other debug information.
  const flags = compilation.flags
    .filter((flag) => !/^-(?:g|fdebug-prefix-map=)/.test(flag))
    .map((flag) => flag.replace(/^-ffile-prefix-map=/, '-fmacro-prefix-map='))
  const checksLong = !args.includes(NO_LONG_CHECKS) && !flags.some((flag) => flag.startsWith('-fsanitize='))
  const { constants, pointers, allocations } = await diagnose(compilation, source, flags)
  const isCxx = isCxxSource(source, compilation.name === 'c++')
  if (!checksLong && !isCxx && allocations.length === 0) return undefined

  // With -fwrapv, clang would not mark `labs`. OperationChecker makes the other types wrap again.
  const sanitizers = [
    '-fno-wrapv',
    '-Xclang',
    `-fsanitize=${SANITIZERS}`,
    '-Xclang',
    `-fsanitize-recover=${SANITIZERS}`,
  ]
  await runClangChecked(compilation, source, [
    ...[...flags, ...more, ...(checksLong ? sanitizers : []), '-gline-tables-only'],
    ...[...WITHOUT_OPTIMIZER, '-S', '-emit-llvm', '-o', object],
  ])
  const module = new TextModule(await readFile(object, 'latin1'))
  await rm(object)
  enlargeAllocations(module, allocations)
  // runtime/fibers.c swaps the first section. That would not run the destructors of C++, so link.ts refuses the second.
  placeThreadLocals(module, isCxx ? 'askee_thread_local' : 'askee_tls')
  if (checksLong) {
    const sources = new Sources([zig.lib, RUNTIME, toolchainCachePath()])
    const wrapping = flags.findLast((flag) => /^-f(?:no-)?(?:wrapv|strict-overflow)$/.test(flag))
    const wraps = wrapping === '-fwrapv' || wrapping === '-fno-strict-overflow'
    correctFormats(module)
    checkLibraryCalls(module)
    const operations = new OperationChecker(module, sources, wraps)
    operations.run()
    checkCasts(module, sources, operations.longNames)
    const unchecked = [...constants.filter(({ place }) => !operations.evaluatedLines.has(place)), ...pointers]
    for (const { place, text } of unchecked)
      report.stderr(`${relative('.', place)}: error: ${text.replace(/ \[-W.*/, '')}\n`)
    if (unchecked.length > 0) {
      report.note(`askee: note: ${REMEDY}`)
      throw new ToolFailure()
    }
  }
  const path = join(scratch, 'checked.ll')
  await writeFile(path, module.finish(), 'latin1')
  return { path, language: 'ir' }
}

/** Puts the variables that are declared with the keyword `thread_local` into a section. Those with `__thread` have one. */
function placeThreadLocals({ lines }: TextModule, section: string): void {
  for (const [index, line] of lines.entries())
    if (THREAD_LOCAL.test(line) && !line.includes(', section "')) lines[index] += `, section "${section}"`
}
