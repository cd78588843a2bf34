/**
 * `npm run test:platform -- stock [PAIR…]`: tries the README's commands on a stock computer, with each pair of Node and npm.
 * - `--first`: only `npm ci && npm run simulate`.
 * - `--no-test`: leaves out `npm test`, which otherwise runs with `node-26`.
 */
import { parseArgs } from 'node:util'
import { MINUTE } from '@askee/core/units'
import { canStartMachine } from '../cluster/machine.ts'
import { StockComputer, type Versions } from './computer.ts'
import { FIRST_STEPS, FURTHER_STEPS, SHELL_FUNCTIONS, type Step } from './steps.ts'

/** Node 26 with its own npm, and with the next one. */
const PAIRS: Readonly<Record<string, Versions>> = {
  'node-26': { node: '26.15.1', npm: '11.21.3' },
  'npm-12': { node: '26.15.1', npm: '12.2.3' },
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { first: { type: 'boolean' }, 'no-test': { type: 'boolean' } },
})
if (!canStartMachine || positionals.some((name) => !Object.hasOwn(PAIRS, name))) {
  console.error(`This needs root and mmdebstrap. The pairs are ${Object.keys(PAIRS).join(', ')}.`)
  process.exit(2)
}
for (const [name, versions] of Object.entries(PAIRS)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue
  const tests = name === 'node-26' && !values['no-test'] ? [{ name: 'npm test', script: 'npm test' }] : []
  console.log(`Node ${versions.node}, npm ${versions.npm}`)
  using computer = new StockComputer()
  await computer.install(versions)
  if (!FIRST_STEPS.every((step) => tryStep(computer, step))) process.exitCode = 1
  else if (!values.first)
    for (const step of [...tests, ...FURTHER_STEPS]) if (!tryStep(computer, step)) process.exitCode = 1
}

function tryStep(computer: StockComputer, { name, script, network = 'own' }: Step): boolean {
  const started = performance.now()
  const { isOk, output } = computer.run(`${SHELL_FUNCTIONS}\n${script}`, network, 40 * MINUTE)
  if (!isOk) console.log(output)
  else for (const line of output.match(/^(?:skipped|Tests): .*/gm) ?? []) console.log(`    ${line}`)
  console.log(`  ${name}: ${isOk ? 'ok' : 'FAILED'} in ${Math.round((performance.now() - started) / 1000)} s`)
  return isOk
}
