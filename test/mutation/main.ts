/**
 * `npx node test/mutation/main.ts [--count N] [--seed TEXT] [FILTER…]`: removes a sample of guards, one at a time, and reports
 * whether a nearby test fails. A filter is a part of a guard's `file:line`, and selects from the sample.
 */
import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { findGuards, type Guard, type Hit, type Plan } from './guards.ts'

const SOURCES = 'packages/{requester/src/coordinator,requester/src/admission,consent/src}/**/*.ts'

const { values, positionals: filters } = parseArgs({
  options: { count: { type: 'string', default: '100' }, seed: { type: 'string', default: '1' } },
  allowPositionals: true,
})
const folder = mkdtempSync(join(tmpdir(), 'askee-mutation-'))
process.on('exit', () => rmSync(folder, { recursive: true }))

// The rank ignores the line, so that the sample outlasts other edits.
const rank = ({ file, condition }: Guard): string => hash('sha256', `${values.seed} ${file} ${condition}`)
const all = globSync(SOURCES)
  .filter((file) => !file.includes('testing'))
  .flatMap((file) => findGuards(file, readFileSync(file, 'utf8')))
const guards = all
  .sort((a, b) => rank(a).localeCompare(rank(b)))
  .slice(0, Number(values.count))
  .filter(
    ({ file, line }) => filters.length === 0 || filters.some((part) => `${file}:${line}`.includes(part)),
  )

console.log(`Finding the tests that reach ${guards.length} of ${all.length} guards`)
const log = join(folder, 'hits')
writeFileSync(log, '')
const begun = performance.now()
if ((await runTests({ guards, log }, [])) !== 0) throw new Error('The tests fail without a mutation')
// Without its guard, a loop may never end.
const timeout = Math.ceil(2 * (performance.now() - begun))
const allHits = readFileSync(log, 'utf8')
  .split('\n')
  .filter(Boolean)
  .map((line): Hit => JSON.parse(line))

let caught = 0
for (const [i, guard] of guards.entries()) {
  const outcome = await remove(
    guard,
    allHits.filter((hit) => hit.guard === i),
  )
  if (outcome === 'caught') caught++
  console.log(`${outcome.padEnd(10)} ${guard.file}:${guard.line} ${guard.condition.replace(/\s+/g, ' ')}`)
}
console.log(`${caught} of ${guards.length} caught`)

async function remove(guard: Guard, hits: readonly Hit[]): Promise<string> {
  if (hits.length === 0) return 'never true'
  const code = await runTests({ guards: [guard], hits }, [...new Set(hits.map(({ file }) => file))], timeout)
  if (code === null) return 'timed out'
  return code === 0 ? 'survived' : 'caught'
}

async function runTests(plan: Plan, files: readonly string[], limit?: number): Promise<number | null> {
  const path = join(folder, 'plan.json')
  writeFileSync(path, JSON.stringify(plan))
  const args = ['run', '--config', 'test/mutation/vitest.config.ts', '--bail=1', '--reporter=dot', ...files]
  const child = spawn(process.execPath, ['node_modules/vitest/vitest.mjs', ...args], {
    env: { ...process.env, ASKEE_MUTATION_PLAN: path },
    stdio: 'log' in plan ? 'inherit' : 'ignore',
    detached: true,
  })
  const kill = (): boolean => process.kill(-(child.pid as number), 'SIGKILL')
  const interrupt = (): void => {
    kill()
    process.exit(130)
  }
  const timer = limit === undefined ? undefined : setTimeout(kill, limit)
  process.on('SIGINT', interrupt)
  const [code] = await once(child, 'exit')
  process.off('SIGINT', interrupt)
  clearTimeout(timer)
  return code
}
