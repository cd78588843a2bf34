/**
 * Runs generated tasks in this process's V8 and prints a line for each: seed, module digest, output, trap and fuel.
 * The tasks are not isolated. Arguments: first seed, count, and `--raw` to skip instrumentation (fuel is then −1).
 */
import { runInV8 } from '@askee/wasm/testing'
import { readModuleMetadata } from '../../src/module-shape.ts'
import { buildRequestForSeed, generateModuleForSeed, prefixWithModuleDigest } from './generated.ts'

const first = Number(process.argv[2])
const count = Number(process.argv[3])
const isRaw = process.argv.includes('--raw')

function answerTo(seed: number): string {
  const { module, input, limits } = buildRequestForSeed(seed)
  const { fuel, outputBytes } = limits
  const ran = isRaw ? generateModuleForSeed(seed) : module
  const { entry } = isRaw ? { entry: seed % 2 === 0 ? 'run' : 'step' } : readModuleMetadata(module)
  try {
    const result = runInV8(ran, { entry, input, fuel, outputBytes })
    return prefixWithModuleDigest(
      ran,
      `${Buffer.from(result.output).toString('hex')} ${result.trap} ${result.fuel}`,
    )
  } catch (error) {
    return prefixWithModuleDigest(ran, `engine: ${error instanceof Error ? error.message : String(error)}`)
  }
}

for (let seed = first; seed < first + count; seed++) console.log(`${seed} ${answerTo(seed)}`)
