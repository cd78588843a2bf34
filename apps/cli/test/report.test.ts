import { describe, expect, it } from 'vitest'
import { formatReport } from '../src/simulate/report.ts'
import type { SimulationReport } from '../src/simulate/verdict.ts'

const WIDTH = 100
const HONEST = '12D3KooW'.padEnd(52, 'x')
const CHEAT = '12D3KooW'.padEnd(52, 'y')

function reportOf(change: Partial<SimulationReport['workloads'][number]> = {}): SimulationReport {
  const workload = {
    name: 'softmax-regression',
    tasks: 240,
    accepted: 240,
    wrongAccepted: 0,
    undecided: 0,
    expected: '118162 words in sixteen shards, 4242 of them different',
    actual: '118162 words in sixteen shards, 4242 of them different',
    fuel: '9',
    replicasPerTask: 3.1,
    engines: { wasmtime: 720, v8: 0 },
    singleEngine: 240,
    seconds: 123.4,
    ...change,
  }
  return {
    nodes: 7,
    faulty: 0,
    f: 1,
    seed: 1,
    executor: 'native',
    engines: 'any',
    assurance: 'strict',
    rounds: 1,
    honestQuarantined: 0,
    traffic: { messages: 12_345, bytes: 9_876_543, bytesPerTask: 41_152 },
    workloads: [workload],
    replicasPerTask: 3.1,
    replicasAtEnd: 3,
    accused: [],
    honestAccused: 0,
    credit: { [HONEST]: '12345678901' },
    workers: [
      { node: HONEST, faults: [] },
      { node: CHEAT, faults: ['liar', 'colluder', 'silent'] },
    ],
    tasksPerSecond: 12.5,
    wallSeconds: 130,
  }
}

const widest = (text: string): number => Math.max(...text.split('\n').map((line) => line.length))

describe("the simulation's report", () => {
  it('CLI-1 fits a terminal of 100 columns, with two engines and the longest names', () => {
    const text = formatReport(reportOf({ engines: { wasmtime: 720, v8: 720 } }))
    expect(widest(text)).toBeLessThanOrEqual(WIDTH)
    expect(text).toContain('wasmtime 720, v8 720')
    const own = formatReport(
      reportOf({ name: `/home/somebody/${'long/'.repeat(20)}task.wasm`, expected: null, actual: null }),
    )
    expect(own.split('\n')[2]).toMatch(/^✓ {2}…\S+task\.wasm {2}/)
    expect(own.split('\n')[2]?.length).toBeLessThanOrEqual(WIDTH)
  })

  it('CLI-3 omits fuel and engines in its short form, but not the advice on protection', () => {
    const report = reportOf({ results: [{ output: '6869', trap: null, fuel: '33574' }, null] })
    const text = formatReport({ ...report, executor: 'portable', accused: [CHEAT] }, false)
    expect(text).not.toMatch(/fuel|engine|wasmtime|v8|trap|33574|12345678901/i)
    expect(text).toMatch(/^ +0 +hi$/m)
    expect(text).toMatch(/silent +proven wrong$/m)
    expect(text).toContain('askee doctor')
  })

  it('CLI-1 lists only the engines that voted', () => {
    expect(formatReport(reportOf())).not.toContain('v8')
  })

  it('CLI-1 prints problems in full below the table', () => {
    const text = formatReport(reportOf({ accepted: 236, undecided: 4, wrongAccepted: 1, actual: '7 words' }))
    expect(text).toMatch(/^✗ {2}softmax-regression +236\/240/m)
    expect(text).toContain('✗ softmax-regression: 4 tasks undecided')
    expect(text).toContain('✗ softmax-regression: 1 wrong result accepted')
    expect(text).toContain(
      'the answer is 7 words, expected 118162 words in sixteen shards, 4242 of them different',
    )
    expect(text).toContain('NOT sound')
    expect(text).not.toContain('This is expected')
    expect(formatReport({ ...reportOf({ wrongAccepted: 1 }), faulty: 2 })).toContain('This is expected')
    const alone = { ...reportOf(), engines: 'diverse' as const }
    expect(formatReport(alone)).toContain('✗ softmax-regression: 240 accepted results from only one engine')
  })

  it("CLI-1 shows each node's behavior, its credit and whether it was caught", () => {
    const text = formatReport({ ...reportOf(), faulty: 1, accused: [CHEAT] })
    expect(text).toMatch(/^x{8} {2}honest +12345678901$/m)
    expect(text).toMatch(/^y{8} {2}liar, colluder, silent +0 {2}proven wrong$/m)
    expect(text).not.toContain('outvoted')
    expect(formatReport({ ...reportOf(), honestAccused: 1 })).toContain('✗ 1 honest computer outvoted')
  })

  it('CLI-1 adapts its columns to the outputs and traps of a user’s module', () => {
    const output = Buffer.from(`mean ${'1'.repeat(60)}`).toString('hex')
    const right = { output, trap: null, fuel: '33574' }
    const own = { name: 'task.wasm', expected: null, actual: null }
    const text = formatReport(reportOf({ ...own, results: [right] }))
    expect(text).toContain(`33574  mean ${'1'.repeat(60)}\n`)
    expect(text).not.toMatch(/answer {2}|trap/)
    expect(widest(text)).toBeLessThanOrEqual(WIDTH)
    const trapped = formatReport(
      reportOf({ ...own, results: [right, { output: '', trap: 'out-of-fuel', fuel: '9' }, null] }),
    )
    expect(trapped).toContain('out-of-fuel: it reached its limit of computation')
    expect(trapped).toMatch(/^ +2 {2}undecided$/m)
  })

  it('CLI-1 suggests a remedy when tasks are undecided but no result is wrong', () => {
    const text = formatReport(reportOf({ accepted: 236, undecided: 4, actual: null }))
    expect(text).toContain('Every accepted result is right, but not all tasks were decided in time.')
    expect(text).not.toContain('NOT sound')
  })
})
