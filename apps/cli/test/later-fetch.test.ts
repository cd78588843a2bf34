import { existsSync } from 'node:fs'
import { addConfidenceSummary, createControlClient } from '@askee/client'
import { concat, utf8 } from '@askee/core'
import { DEFAULT_RUN_OPTIONS, type JobEvent, planJob, runJobOnMesh } from '@askee/jobs'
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

  it.each(['a table', 'a folder'])(
    'WSM-12 the fetch finds the lacking files itself if the run was interrupted: %s',
    async (form) => {
      const { at, agent, run, fetch } = await createStudy(['a.csv', 'nowhere', 'b.csv'])
      agent.isStalled = true
      await expect(run(['b.csv'])).rejects.toThrow('interrupted')
      agent.isStalled = false
      const text = await fetch(...(form === 'a folder' ? ['--output-dir', at('o')] : []))
      expect(text).toContain('looked for a.csv, which exists')
      expect(text).not.toMatch(/can remain|nowhere|b\.csv/)
      expect(existsSync(at('o/output.out'))).toBe(false)
      expect(agent.requests[0]?.job?.unchecked).toBeNull()
    },
  )

  it('WSM-12 a fetch on another computer delivers no result that needs a check', async () => {
    const { at, agent, run, fetch } = await createStudy(['a.csv'])
    agent.isStalled = true
    await expect(run()).rejects.toThrow('interrupted')
    agent.isStalled = false
    Object.assign(agent.requests[0]?.job?.unchecked ?? {}, { inode: 1 })
    await expect(fetch('--output-dir', at('o'))).rejects.toMatchObject({ code: 'job/unchecked' })
    expect(existsSync(at('o/output.out'))).toBe(false)
  })

  it('WSM-12 state no bound if no task has succeeded', async () => {
    const { run, fetch } = await createStudy([], 1)
    for (const text of [await run(), await fetch()])
      expect(text).toContain('recomputed. No result is a success.')
  })
})
