/**
 * Exports the benchmark programs for profiling: `node scripts/export-programs.ts [--scale 1] FOLDER [NAME...]`.
 * Each gets a subfolder with both builds, its input files, job.json and the native output.
 */
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { BENCHMARK_PROGRAMS } from '../test/platform/programs/benchmarks.ts'
import { buildProgram } from '../test/platform/programs/build.ts'
import { selectPrograms } from '../test/platform/programs/catalog.ts'
import { runJobTimed, writeJobFiles } from '../test/platform/programs/run.ts'

const { values, positionals } = parseArgs({
  options: { scale: { type: 'string', default: '1' } },
  allowPositionals: true,
})
const [destination, ...names] = positionals
if (destination === undefined) throw new Error('expected the folder to export to')

for (const program of selectPrograms(names, BENCHMARK_PROGRAMS)) {
  const built = await buildProgram(program, console.error)
  const job = built.job(Number(values.scale))
  const folder = join(destination, program.name)
  writeJobFiles(job, folder)
  copyFileSync(built.wasm, join(folder, 'program.wasm'))
  copyFileSync(built.native, join(folder, 'native'))
  const description = { args: job.args, files: Object.keys(job.files), stdin: null }
  writeFileSync(join(folder, 'job.json'), `${JSON.stringify(description)}\n`)
  const { result, cpuTime } = await runJobTimed([built.native], job)
  writeFileSync(join(folder, 'expected.out'), result, 'latin1')
  console.log(
    `${folder}: ${(cpuTime / 1000).toFixed(2)} native CPU seconds, ${result.length} bytes of output`,
  )
}
