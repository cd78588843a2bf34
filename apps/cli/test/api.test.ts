import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { fileURLToPath } from 'node:url'
import { controlAddress } from '@askee/client'
import { systemTimers } from '@askee/core'
import { parseRunOptions } from '@askee/jobs'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import type { JobEvent, JobOptions } from '../bin/api.js'
import { connect } from '../src/api.ts'
import { runProgramCommand } from '../src/commands/jobs/run.ts'
import { encodeProgramOutput } from './mock-agent.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

afterEach(() => void vi.restoreAllMocks())

async function createFixture(files?: Record<string, string>) {
  const fixture = await createResearcherFixture(files)
  const api = await connect({ data: fixture.at('') })
  const start = (options?: JobOptions) => api.run('p.wasm', { cwd: fixture.at(''), ...options })
  return { ...fixture, start }
}

async function outputsOf(events: AsyncIterable<JobEvent>): Promise<Record<string, string>> {
  const results = (await Array.fromAsync(events)).filter((event) => event.type === 'result')
  return Object.fromEntries(results.map(({ name, stdout }) => [name, Buffer.from(stdout).toString()]))
}

describe('the TypeScript API', { timeout: 120_000 }, () => {
  it('WSM-12 throws if a result that it has yielded is overturned, but not if it is confirmed', async () => {
    const { start, agent } = await createFixture({ a: '1' })
    const correctTo = (text: string) => {
      const output = Buffer.from(encodeProgramOutput(text)).toString('base64')
      // The long line takes several reads, between which the loop receives the first result.
      const filler = { type: 'undecidable', index: 1, reason: 'x'.repeat(2 ** 20) }
      agent.later = [
        filler,
        { type: 'accepted', index: 0, trap: null, digest: '1'.repeat(64), output, corrected: true },
      ]
      return outputsOf(start({ each: ['a'] }))
    }
    expect(await correctTo('1')).toEqual({ a: '1' })
    await expect(correctTo('2')).rejects.toMatchObject({ code: 'run/overturned' })
  })

  it.each<[object, string]>([
    [{ dryRun: true }, 'there is no option dryRun'],
    [{ dryRun: 1 }, 'there is no option dryRun'],
    [{ dry_run: true }, 'there is no option dry_run'],
    [{ dryrun: true }, 'there is no option dryrun'],
    [{ locally: true }, 'Did you mean local?'],
    [{ isLocal: true }, 'Did you mean local?'],
    [{ task: 'a' }, 'task needs local'],
    [{ compare: 'error' }, 'compare: only the command'],
    [{ compareWith: './native' }, 'compareWith: only the command'],
    [{ compareTime: 5000 }, 'compareTime: only the command'],
    [{ outputdir: 'out' }, 'Did you mean outputDir?'],
    [{ arg: ['x'] }, 'Did you mean args?'],
    [{ time: 5000 }, 'Did you mean timeMs?'],
    [{ local: 'yes' }, 'local: expected true or false'],
    [{ memoryMb: 5000 }, 'memoryMb: expected a whole number from 1 to 4096, received 5000'],
    [{ timeMs: 0 }, 'timeMs: expected a whole number from 1 '],
    [{ each: 'a.in' }, 'each: expected a list'],
    [{ each: [] }, 'at least one path'],
    [{ sweep: { n: [] } }, 'at least one value'],
    [{ sweep: { '../n': [1] } }, 'sweep: expected names'],
    [{ args: [undefined] }, 'args.0: expected text or a number'],
    [{ retryFailed: true }, 'retryFailed needs the outputDir'],
    [{ retryFailed: true, local: true }, 'not both'],
  ])('CLI-2 refuses %o, and sends nothing', async (options, message) => {
    const { start, agent } = await createFixture()
    await expect(outputsOf(start(options))).rejects.toMatchObject({
      code: 'cli/usage',
      message: expect.stringContaining(message),
    })
    expect(agent.requests).toEqual([])
  })

  it('CLI-2 shares its checks with every job option of askee run', () => {
    const names = runProgramCommand()
      .options.filter(({ hidden }) => !hidden)
      .map((option) => option.attributeName())
    for (const name of new Set(names).difference(new Set(['data', 'control', 'details', 'dryRun'])))
      expect(() => parseRunOptions({ [name]: null })).toThrow(': expected')
  })

  it('CLI-2 refuses a misspelled option of connect', async () => {
    const { at } = await createResearcherFixture()
    await expect(connect({ data: at(''), ...{ contrl: 'x' } })).rejects.toThrow('Did you mean control?')
  })

  it("OPS-7 ignores the caller's own fields in connect", async () => {
    const { at } = await createResearcherFixture()
    await expect(connect({ data: at(''), ...{ date: 'today' } })).resolves.toHaveProperty('run')
  })

  it.each<[object, string[]]>([
    [{ timeMs: 500 }, ['short-time']],
    [{ comment: 'mine' }, ['unknown-option']],
    [{ sigma: 1, cmd: 'x', output: 'x' }, Array(3).fill('unknown-option')],
    [{ isLocal: false, compare: false, dryRun: false, isStaging: true }, Array(4).fill('unknown-option')],
    [{ localPath: 'x', comparedBy: 'me', taskId: 1 }, Array(3).fill('unknown-option')],
    [{ name: 'one', names: ['one'] }, ['unknown-option']],
    [{ memoryMb: 100.5, signal: null, env: { 'MY-NAME': 'x' } }, []],
    [{ sweep: { 'step size': [Number.NaN] }, args: ['{step size}'] }, []],
  ])('OPS-7 runs a job with %o', async (options, warnings) => {
    const { start } = await createFixture({ a: '1' })
    const events = await Array.fromAsync(start({ each: ['a'], ...options }))
    expect(events.flatMap((event) => (event.type === 'warning' ? event.code : []))).toEqual(warnings)
    expect(events).toContainEqual(expect.objectContaining({ type: 'result', failure: null }))
  })

  it('CLI-2 runs every task locally, under the names that it has on volunteers', async () => {
    const { start, agent } = await createFixture({ 'data/a': '1', 'data/b': '2' })
    const options = { each: ['data/*'], args: [7], timeMs: 100_000 / 3 }
    expect(await outputsOf(start({ ...options, local: true }))).toEqual({ a: 'p\x007\0', b: 'p\x007\0' })
    expect(agent.requests).toEqual([])
    expect(await outputsOf(start(options))).toEqual({ a: '1', b: '2' })
  })

  it("CLI-2 yields a local result, and keeps the volunteers' stored one", async () => {
    const { start, at } = await createFixture({ a: '1' })
    const options = { each: ['a'], outputDir: 'out', results: '{}.res' }
    await outputsOf(start(options))
    expect(await outputsOf(start({ ...options, local: true }))).toEqual({ a: 'p\0' })
    expect(readFileSync(at('a.res'), 'utf8')).toBe('1')
  })

  it('CLI-2 starts paths at cwd, whose name is no pattern', async () => {
    const { start, at, write } = await createFixture({ '{x,y}/a.in': '1', '{x,y}/v.txt': '', db: '' })
    write('{x,y}/p.wasm', ARGUMENT_PRINTER_PROGRAM)
    const options = { each: ['*.in'], files: ['../db'], sweep: { v: ['v.txt'] }, args: ['../db', '{v}'] }
    const events = await Array.fromAsync(
      start({ ...options, cwd: at('{x,y}'), outputDir: 'out', local: true }),
    )
    expect(events).toContainEqual(expect.objectContaining({ code: 'attached-files' }))
    expect(readFileSync(at('{x,y}/out/a.in,v=v.txt.out'), 'utf8')).toBe('p\0db\0v.txt\0')
  })

  it('CLI-2 can be required, ignores a later chdir, and leaves the process as it was', async () => {
    const { at } = await createResearcherFixture({ 'other/x': '' })
    const code = `const listeners = () => process.eventNames().map((name) => process.listenerCount(name)).join()
      const before = listeners()
      const events = require(process.argv[1]).runLocally('p.wasm', { results: 'result' })
      process.chdir('other')
      Array.fromAsync(events).then(() => console.log(String(listeners() === before)))`
    const entry = fileURLToPath(new URL('../bin/api.js', import.meta.url))
    expect(execFileSync(process.execPath, ['-e', code, entry], { cwd: at(''), encoding: 'utf8' })).toBe(
      'true\n',
    )
    expect(readFileSync(at('result'), 'utf8')).toBe('p\0')
  })

  it('CLI-2 cancels a job that is aborted during its submission', async () => {
    const { start, agent } = await createFixture()
    const abort = new AbortController()
    agent.onSubmit = () => void abort.abort(new Error('enough'))
    agent.onCancel = vi.fn()
    await expect(outputsOf(start({ signal: abort.signal }))).rejects.toThrow('enough')
    expect(agent.onCancel).toHaveBeenCalledOnce()
  })

  it.each(['down', 'frozen'])(
    'CLI-2 an abort ends the loop with a warning while the agent is %s',
    async (state) => {
      const { start, agent } = await createFixture()
      const abort = new AbortController()
      agent.onSubmit = () => {
        agent.shouldCut = () => true
        if (state === 'down') return undefined
        const { after } = systemTimers
        vi.spyOn(systemTimers, 'after').mockImplementation((_, callback) => after(0, callback))
        abort.abort(new Error('enough'))
        return new Promise(() => {})
      }
      let last: JobEvent | undefined
      const follow = async () => {
        for await (last of start({ signal: abort.signal }))
          if (last.type === 'note' && last.code === 'agent-stopped') abort.abort(new Error('enough'))
      }
      await expect(follow()).rejects.toThrow('enough')
      expect(last).toMatchObject({ type: 'warning', code: 'not-cancelled' })
    },
  )

  it('CLI-2 an abort ends connect while the agent is frozen', async () => {
    const { at } = await createResearcherFixture()
    const abort = new AbortController()
    const server = createServer((socket) => socket.on('data', () => abort.abort(new Error('enough'))))
    onTestFinished(() => void server.close())
    await once(server.listen(controlAddress(at('frozen'))), 'listening')
    await expect(connect({ control: at('frozen'), signal: abort.signal })).rejects.toThrow('enough')
  })
})
