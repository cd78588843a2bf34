import { existsSync } from 'node:fs'
import { addConfidenceSummary, createControlClient } from '@askee/client'
import { concat, utf8 } from '@askee/core'
import { DEFAULT_RUN_OPTIONS, type JobEvent, planJob, runJobOnMesh, summarizeCalls } from '@askee/jobs'
import { describe, expect, it, vi } from 'vitest'
import { createResultsCommand } from '../src/commands/jobs/results.ts'
import { printNote, printToStdout, writeStdout } from '../src/terminal/output.ts'
import { encodeOutputRecord, encodeProgramOutput } from './mock-agent.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
  writeStdout: vi.fn(),
}))

const REASSURANCE = 'no wrong result can remain'

function encodeMiss(path: string): Uint8Array {
  const name = utf8(`.askee-report/missed-${Buffer.from(path).toString('hex')}`)
  return encodeOutputRecord(3, concat(new Uint8Array(Uint32Array.of(name.byteLength).buffer), name))
}

/** A script with one task, which is audited and misses some paths. The researcher has `a.csv` and `b.csv`. */
async function createStudy(missed: readonly string[], exitCode = 0) {
  const files = { 's.py': '', 'a.csv': '', 'b.csv': '', 'runtime/lib/python3.15/os.py': '' }
  const { at, agent, write } = await createResearcherFixture(files)
  write('runtime/python.wasm', ARGUMENT_PRINTER_PROGRAM)
  agent.answer = () => ({ output: concat(...missed.map(encodeMiss), encodeProgramOutput('0', exitCode)) })
  const checks = { audited: 1, refereed: 1, refereeBudget: 1, lies: 0, recomputed: 0, corrected: [] }
  agent.confidence = addConfidenceSummary({ ...checks, results: 1, wrongAtMost: 0 })
  const run = async (absent: string[] = []): Promise<string> => {
    const notices: string[] = []
    const emit = (event: JobEvent) => 'message' in event && notices.push(event.message)
    const options = { ...DEFAULT_RUN_OPTIONS, absent, outputDir: 'out', runtime: at('runtime') }
    const job = await planJob('s.py', [], options, { emit, root: at('.'), usesStdio: false })
    await runJobOnMesh(job, createControlClient(at('control.sock')))
    return notices.join('\n')
  }
  const fetch = async (...words: string[]): Promise<string> => {
    const printers = [printNote, printToStdout, writeStdout].map((print) => vi.mocked(print).mockClear())
    await createResultsCommand().parseAsync(['0000', '--data', at('.'), ...words], { from: 'user' })
    process.exitCode = undefined
    return printers.flatMap(({ mock }) => mock.calls).join('\n')
  }
  return { at, agent, run, fetch }
}

describe.skipIf(process.platform === 'win32')('a run and a later fetch', () => {
  it('WSM-12 both fail a task that lacked files, until those are declared absent', async () => {
    const { at, run, fetch } = await createStudy(['a.csv', 'nowhere', 'b.csv'])
    for (const text of [await run(), await fetch(), await fetch('--output-dir', at('o'))]) {
      expect(text).toMatch(/looked for a\.csv, which exists.*looked for b\.csv, which exists/s)
      expect(text).not.toMatch(/can remain|nowhere/)
    }
    expect(existsSync(at('o/output.out'))).toBe(false)
    await expect(fetch('--stdout', 'output')).rejects.toThrow('looked for a.csv')
    await run(['*.csv'])
    expect(await fetch('--output-dir', at('o'))).toContain('1 of 1 task succeeded')
    expect(existsSync(at('o/output.out'))).toBe(true)
  })

  it('WSM-12 are silent about a path that the researcher lacks too', async () => {
    const { run, fetch } = await createStudy(['absent'])
    for (const text of [await run(), await fetch()]) {
      expect(text).toContain(REASSURANCE)
      expect(text).not.toContain('absent')
    }
  })

  it('WSM-12 leave the missed paths unchecked if the run was interrupted', async () => {
    const { agent, run, fetch } = await createStudy(['a.csv', 'b.csv'])
    agent.isStalled = true
    await expect(run()).rejects.toThrow('interrupted')
    agent.isStalled = false
    const text = await fetch()
    expect(text).toMatch(/looked in vain for a\.csv, b\.csv\. .* was not checked/)
    expect(text).not.toContain(REASSURANCE)
  })

  it('WSM-12 state no bound if no task has succeeded', async () => {
    const { run, fetch } = await createStudy([], 1)
    for (const text of [await run(), await fetch()])
      expect(text).toContain('recomputed. No result is a success.')
  })
})

it("WSM-12 a later fetch reads the paths that a function's calls have missed", () => {
  // The answer of a call that has returned 0 and missed `data`, as `_guest/wire.py` encodes it.
  const bytes = Buffer.from(
    '63000000000000005b226c697374222c5b227475706c65222c5b226279746573222c395d2c22222c22222c5b226c697374225d2c5b226c697374225d2c302c302c5b227475706c65222c66616c73652c5b226c697374222c2264617461225d2c5b226c697374225d5d5d5d010000000000000030',
    'hex',
  )
  expect(summarizeCalls([{ path: '.askee-answer', bytes }])).toEqual({
    report: { missed: ['data'] },
    hasOnlyRaised: false,
  })
  expect(summarizeCalls([{ path: '.askee-answer', bytes: bytes.subarray(0, -1) }])).toBeUndefined()
})
