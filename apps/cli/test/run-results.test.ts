import { createHash } from 'node:crypto'
import { appendFileSync, renameSync, rmSync, statSync, symlinkSync, utimesSync } from 'node:fs'
import { normalize } from 'node:path'
import { type ControlClient, createControlClient } from '@askee/client'
import { concat, digestOf, utf8 } from '@askee/core'
import { DEFAULT_RUN_OPTIONS, fetchJobResults, planJob, RunRecord, runJobOnMesh } from '@askee/jobs'
import { encodeProgramInput } from '@askee/wasi'
import { describe, expect, it, vi } from 'vitest'
import { encodeOutputRecord, encodeProgramOutput } from './mock-agent.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
}))

const fileRecord = (path: string, text: string): Uint8Array =>
  encodeOutputRecord(
    3,
    concat(new Uint8Array(Uint32Array.of(utf8(path).length).buffer), utf8(path), utf8(text)),
  )

describe('result names of askee run', () => {
  it('CMP-9 stay the same when a later run has other inputs', async () => {
    const { run, write, results } = await createResearcherFixture({ 'x/a': '1', 'y/a': '2', 'z/b': '4' })
    await run(['x/a', 'y/a'])
    write('y/a', '3')
    await run(['y/a'])
    await run(['z/b'])
    expect(results()).toEqual({ 'x/a.out': '1', 'y/a.out': '3', 'z/b.out': '4' })
  })

  it('CMP-9 differ for inputs with the same file name in separate runs', async () => {
    const { run, results, agent } = await createResearcherFixture({ 'x/a': '1', 'y/a': '2' })
    await run(['x/a'])
    expect((await run(['y/a'])).notes).toMatch(
      /out[\\/]a\.out belongs to another input.*out[\\/]y[\\/]a\.out/,
    )
    expect((await run(['x/a', 'y/a'])).notes).toMatch(/a\.out belongs to another input, .*?x[\\/]a; /)
    expect(results()).toEqual({ 'a.out': '1', 'y/a.out': '2' })
    expect(agent.requests).toHaveLength(2)
  })

  it('CMP-9 stay the same when an input is moved or named through a link', async () => {
    const { run, at, write, results, agent } = await createResearcherFixture({ 'x/a': '1' })
    await run(['x/a'])
    renameSync(at('x'), at('moved'))
    await run(['moved/a'])
    expect(agent.requests).toHaveLength(1)
    symlinkSync(at('moved'), at('link'), 'junction')
    write('moved/a', '2')
    await run(['link/a'])
    expect(results()).toEqual({ 'a.out': '2' })
  })

  it('CMP-9 pass from a removed input to a new input with the same file name', async () => {
    const { run, at, write, results } = await createResearcherFixture({ 'x/a': '1', 'x/b': '2' })
    await run(['x/a', 'x/b'])
    renameSync(at('x'), at('moved'))
    write('moved/b', '3')
    const { notes } = await run(['moved/a', 'moved/b'], '--', 'other')
    const [, aside] = /moved .*?b\.out to .*?out[\\/](\S+):/.exec(notes) ?? []
    expect(results()).toEqual({ 'a.out': '1', 'b.out': '3', [`${aside}/b.out`]: '2' })
  })

  it('CMP-9 stay reserved while any file of the result exists', async () => {
    const { run, at, results, agent } = await createResearcherFixture({ 'x/a': '1', 'y/a': '2' })
    agent.answer = (stdin) => ({ output: concat(fileRecord('f', stdin), encodeProgramOutput('')) })
    await run(['x/a'])
    rmSync(at('out/a.out'))
    await run(['y/a'])
    expect(results()).toMatchObject({ 'a.files/f': '1', 'y/a.files/f': '2' })
  })

  it('CMP-9 do not cause an input to be skipped merely because it is named like a result file', async () => {
    const inputs = ['out/j/job', 'out/j/job.out', 'out/j/job.err']
    const { run, agent } = await createResearcherFixture(
      Object.fromEntries(inputs.map((name) => [name, name])),
    )
    await run(['out/**/job*'])
    await run(['out/**/job*'])
    expect(agent.requests.map((request) => request.inputs.length)).toEqual([3])
  })

  it('CMP-9 never cause a file of the user to be overwritten', async () => {
    const { run, results, agent } = await createResearcherFixture({ a: '1', 'out/a.out': 'mine' })
    await expect(run(['a'])).rejects.toThrow(/a\.out already exists.* Nothing was sent or changed/)
    expect([results(), agent.requests]).toEqual([{ 'a.out': 'mine' }, []])
  })
})

describe('askee run with an existing output folder', () => {
  it('CMP-9 fetches a deleted result again without recomputing it', async () => {
    const { run, at, results, agent } = await createResearcherFixture({ a: '1' })
    await run(['a'])
    rmSync(at('out/a.out'))
    await run(['a'])
    expect([results(), agent.requests.length]).toEqual([{ 'a.out': '1' }, 1])
  })

  it('CMP-9 reports a modified result file, and restores it only after the user deletes it', async () => {
    const { run, at, write, results, agent } = await createResearcherFixture({ a: '1', b: '2', c: '3' })
    agent.answer = (stdin) => ({ output: concat(fileRecord('f', 'F'), encodeProgramOutput(stdin)) })
    await run(['a', 'b', 'c'])
    const whole = results()
    write('out/a.out', 'x')
    rmSync(at('out/b.files'), { recursive: true })
    const notes = expect.stringMatching(/a\.out was changed.*\nb\.out has lost.*\n.*\n1 of 3 results/)
    expect([await run(['a', 'b', 'c']), results()['a.out']]).toEqual([{ code: 1, notes }, 'x'])
    for (const name of ['out/a.out', 'out/b.out']) rmSync(at(name))
    expect([(await run(['a', 'b', 'c'])).code, results(), agent.requests.length]).toEqual([0, whole, 1])
  })

  it('OPS-7 extends a job after a returned file was moved, and restores that file once NAME.out is deleted', async () => {
    const { run, at, results, agent } = await createResearcherFixture({ a: '1', b: '2' })
    agent.answer = (stdin) => ({ output: concat(fileRecord('f', 'F'), encodeProgramOutput(stdin)) })
    await run(['a'])
    rmSync(at('out/a.files/f'))
    const notes = expect.stringMatching(/a\.files\/f that cannot be read.*2 of 2 results/s)
    expect([await run(['a', 'b']), results()['a.files/f']]).toEqual([{ code: 0, notes }, undefined])
    rmSync(at('out/a.out'))
    expect([(await run(['a', 'b'])).code, results()['a.files/f']]).toEqual([0, 'F'])
  })

  it('CMP-18 neither a new job nor a continued one lists all campaigns', async () => {
    const { run, agent } = await createResearcherFixture({ a: '1', b: '2' })
    await run(['a'])
    await run(['a', 'b'])
    expect([agent.requests.length, agent.fullListings]).toEqual([2, 0])
  })

  it.each(['run', 'results'])(
    'STO-3 askee %s confirms a campaign as fetched only while its files are unchanged',
    async (command) => {
      const { run, at, write, agent } = await createResearcherFixture({ a: '1', b: '2' })
      agent.answer = (stdin) => ({ output: concat(fileRecord('f', 'F'), encodeProgramOutput(stdin)) })
      await run(['a'])
      await run(['a', 'b'])
      write('out/a.files/f', 'edited')
      const plain = createControlClient(at('control.sock'))
      const outcomes = { tasks: 1, succeeded: 1, failed: 0, outputs: 1 }
      const annotateCampaign = vi.fn().mockResolvedValue(undefined)
      const client: ControlClient = {
        ...plain,
        annotateCampaign,
        campaigns: async () => (await plain.campaigns()).map((campaign) => ({ ...campaign, outcomes })),
      }
      if (command === 'run') {
        const options = { ...DEFAULT_RUN_OPTIONS, each: [at('a'), at('b')], outputDir: at('out') }
        const job = await planJob(at('p.wasm'), [], options, { emit() {}, root: at(''), usesStdio: false })
        expect(await runJobOnMesh(job, client)).toBe(true)
      } else {
        const parts = (await client.campaigns()).map((campaign, i) => ({
          campaign,
          format: 'program' as const,
          names: new Map([[0, i === 0 ? 'a' : 'b']]),
          isNamed: true,
        }))
        await fetchJobResults(client, parts, at('out'), () => {})
      }
      const confirmed = annotateCampaign.mock.calls.filter(([, { fetched }]) => fetched)
      expect(confirmed.map(([id]) => id)).toEqual(['1'.repeat(64)])
    },
  )

  it('CMP-23 repeats the advice on formats if a task fails to decode one', async () => {
    const { run, agent } = await createResearcherFixture({ a: '1' })
    agent.answer = () => ({
      output: concat(
        encodeOutputRecord(2, utf8('OSError: decoder jpeg not available')),
        encodeProgramOutput('', 1),
      ),
    })
    expect((await run(['a'])).notes).toContain('Use PNG')
  })

  it('CMP-9 recomputes a result when the assurance level changes', async () => {
    const { run, agent } = await createResearcherFixture({ a: '1' })
    await run(['a'], '--f', '0')
    await run(['a'], '--f', '1')
    expect(agent.requests).toHaveLength(2)
  })

  it('CMP-9 updates the modification time of a result only if the input file is newer than the result', async () => {
    const { run, at, agent } = await createResearcherFixture({ a: '1', b: '2' })
    await run(['a', 'b'])
    for (const [name, time] of Object.entries({ 'p.wasm': 1, b: 1, 'out/a.out': 2, 'out/b.out': 2, a: 3 }))
      utimesSync(at(name), time, time)
    await run(['a', 'b'])
    expect(statSync(at('out/a.out')).mtimeMs).toBeGreaterThan(3000)
    expect([statSync(at('out/b.out')).mtimeMs, agent.requests.length]).toEqual([2000, 1])
  })

  it('CMP-9 resumes a run that Askee’s first release started, and retries only the tasks that hit the old, lower limits', async () => {
    const texts = { 'x/a': '1', 'y/a': '2', 'y/b': '3', 'y/c': '4' }
    const { run, write, results, agent } = await createResearcherFixture(texts)
    const failures = [null, null, 'out-of-fuel', 'exit code 2']
    const entries = Object.entries(texts).map(([name, text], index) => {
      const seed = createHash('sha256').update(text).digest()
      const input = digestOf(encodeProgramInput({ args: ['p'], stdin: utf8(text), seed }))
      const key = digestOf(
        utf8(`${digestOf(ARGUMENT_PRINTER_PROGRAM)},${input},10000000000,1024,256,1,any,strict`),
      )
      write(`out/${name}.out`, 'old')
      return [normalize(name), { key, campaign: 'gone', index, failure: failures[index] }]
    })
    write('out/.askee-run.json', JSON.stringify(Object.fromEntries(entries)))
    await run(['y/a'])
    expect(agent.requests).toEqual([])
    await run(Object.keys(texts))
    expect(results()).toEqual({
      'x/a.out': 'old',
      'y/a.out': 'old',
      'y/b.out': '3',
      'y/c.out': 'old',
    })
    expect(await run(Object.keys(texts), '--ok-exit', '2', '--memory-mb', '512')).toMatchObject({ code: 0 })
    expect(agent.requests).toHaveLength(1)
    await run(Object.keys(texts), '--memory-mb', '512')
    expect(results()).toEqual({ 'x/a.out': 'old', 'y/a.out': 'old', 'y/b.out': '3', 'y/c.out': '4' })
  })

  it('CMP-9 keeps the results of repeated rows whose random seeds were derived from one number', async () => {
    const { run, write, at, agent } = await createResearcherFixture({ a: '1', 't.csv': 'x\n7\n7\n' })
    const words = ['--params', at('t.csv'), '--sweep', 'n=1,1,2', '--', '{x}', '{n}']
    await run(['a'], ...words)
    const entries = [...RunRecord.read(at('out'))].toSorted(([, a], [, b]) => a.index - b.index)
    const lines = entries.map(([name, { verification: _, ...entry }], i) => {
      const cells = ['7', '112'.charAt(i % 3)]
      const repeat = [0, 1, 0, 3, 4, 3][i]
      const seed = createHash('sha256')
        .update('1')
        .update(JSON.stringify([cells, repeat]))
        .digest()
      const input = digestOf(encodeProgramInput({ args: ['p', ...cells], stdin: utf8('1'), seed }))
      const key = digestOf(utf8(`${digestOf(ARGUMENT_PRINTER_PROGRAM)},${input},1,any,strict`))
      return `${JSON.stringify([name, { ...entry, key }])}\n`
    })
    write('out/.askee-run.jsonl', lines.join(''))
    await run(['a'], ...words)
    expect(agent.requests).toHaveLength(1)
    const migrated = RunRecord.read(at('out'))
    expect(entries.map(([name]) => migrated.get(name)?.key)).toEqual(entries.map(([, { key }]) => key))
  })

  it('CMP-9 deletes neither the user’s files nor another input’s result that Askee’s first release wrote', async () => {
    const { run, at, results } = await createResearcherFixture({
      'y/a': '2',
      'out/a.out': 'of x/a',
      'out/a.failed/notes': 'mine',
      'out/.askee-run.json': JSON.stringify({ a: { key: 'k', campaign: 'c', index: 0, failure: null } }),
    })
    await expect(run(['y/a'])).rejects.toThrow(/a\.failed already exists/)
    expect(results()).toEqual({ 'a.out': 'of x/a', 'a.failed/notes': 'mine' })
    rmSync(at('out/a.failed'), { recursive: true })
    const [, aside] = /moved .*?a\.out to .*?out[\\/](\S+):/.exec((await run(['y/a'])).notes) ?? []
    expect(results()).toEqual({ 'a.out': '2', [`${aside}/a.out`]: 'of x/a' })
  })

  it('CMP-9 resumes an interrupted campaign unless the arguments have changed', async () => {
    const { run, agent } = await createResearcherFixture({ a: '1' })
    agent.isStalled = true
    await expect(run(['a'])).rejects.toThrow('interrupted')
    agent.invited = { maxDurationHours: 2 }
    await expect(run(['a'])).rejects.toThrow('interrupted')
    expect(agent.requests).toHaveLength(1)
    agent.isStalled = false
    const { notes } = await run(['a'], '--', 'other')
    expect(notes).toMatch(/cancelled job 0{12}: this command replaces/)
  })

  it('CMP-9 reads the entries that another command added to the run record, skipping a truncated line', async () => {
    const { at } = await createResearcherFixture()
    const [first, second] = [new RunRecord(at('out')), new RunRecord(at('out'))]
    const entry = { key: 'k', campaign: 'c', index: 0 }
    first.save([['__proto__', entry]])
    appendFileSync(at('out/.askee-run.jsonl'), '["cut",{"ke')
    second.save([
      ['b', entry],
      ['../outside', entry],
    ])
    first.refresh()
    expect([...first.entries.keys()]).toEqual(['__proto__', 'b'])
  })
})

describe('failed tasks of askee run', () => {
  it('CMP-4 store their output in NAME.failed and leave no NAME.out', async () => {
    const { run, write, results, agent } = await createResearcherFixture({ a: '1' })
    await run(['a'])
    write('a', '2')
    const output = concat(
      encodeOutputRecord(2, utf8('out of memory')),
      fileRecord('f', 'F'),
      encodeProgramOutput('half', 1),
    )
    agent.answer = () => ({ output })
    const { code, notes } = await run(['a'], '--memory-mb', '1')
    expect([code, notes]).toEqual([1, expect.stringMatching(/a: exit code 1\n.*--memory-mb 2\./)])
    expect(results()).toEqual({
      'a.err': 'out of memory',
      'a.failed/stdout': 'half',
      'a.failed/files/f': 'F',
    })
  })

  it('CMP-4 do not include tasks whose exit code --ok-exit accepts', async () => {
    const { run, results, agent } = await createResearcherFixture({ a: '10', b: '20' })
    agent.answer = (stdin) => ({
      output: concat(fileRecord('f', 'F'), encodeProgramOutput(stdin, Number(stdin))),
    })
    const first = await run(['a', 'b'], '--ok-exit', '10')
    expect(first).toEqual({ code: 1, notes: expect.stringMatching(/b: exit code 20\n.*--ok-exit 10,20\n/) })
    const partly = { 'a.out': '10', 'a.files/f': 'F', 'b.failed/stdout': '20', 'b.failed/files/f': 'F' }
    expect(results()).toEqual(partly)
    expect(await run(['a', 'b'], '--ok-exit', '10,20')).toMatchObject({ code: 0 })
    expect(results()).toEqual({ 'a.out': '10', 'a.files/f': 'F', 'b.out': '20', 'b.files/f': 'F' })
    await run(['a', 'b'], '--ok-exit', '10')
    expect([results(), agent.requests.length]).toEqual([partly, 1])
    await expect(run(['a'], '--ok-exit', '1-3')).rejects.toThrow('such as 10,20')
  })

  it('CMP-4 are the only tasks resubmitted after a limit is raised', async () => {
    const { run, results, agent } = await createResearcherFixture({ a: '1', b: '2' })
    const succeed = agent.answer
    agent.answer = (stdin) => (stdin === '1' ? succeed(stdin) : { output: utf8(''), trap: 'out-of-fuel' })
    expect((await run(['a', 'b'], '--fuel', '1e6')).notes).toMatch(/--fuel 1e7/)
    expect(await run(['a', 'b'], '--fuel', '1e6')).toMatchObject({ code: 1 })
    agent.answer = succeed
    await run(['a', 'b'])
    expect(agent.requests.map(({ inputs }) => inputs.length)).toEqual([2, 1])
    expect(results()).toEqual({ 'a.out': '1', 'b.out': '2' })
  })

  it('WSM-13 name an overflow that stopped a volunteer’s task, and say how to get a backtrace', async () => {
    const { run, agent } = await createResearcherFixture({ a: '1', b: '2' })
    const message =
      'askee: a long overflowed in add (add.c:1). In a task, … build it with -fno-long-checks.\n'
    agent.answer = () => ({ output: encodeOutputRecord(2, utf8(message)), trap: 'unreachable' })
    const { code, notes } = await run(['a', 'b'])
    expect(code).toBe(1)
    expect(notes).toContain('b: a long overflowed in add (add.c:1)')
    expect(notes).toMatch(/Use int64_t.*\nFor a backtrace, add: --local --task a\n/)
    expect(notes).not.toContain('no memory left')
  })

  it('CMP-9 do not affect other results if their output is malformed or their files cannot be written', async () => {
    const outputs = [
      Uint8Array.of(9, 0, 0, 0, 0),
      concat(fileRecord('a', 'A'), fileRecord('a/b', 'B'), encodeProgramOutput('')),
      concat(fileRecord('n'.repeat(300), 'A'), encodeProgramOutput('')),
      concat(fileRecord('../../d', 'D'), encodeProgramOutput('')),
      encodeProgramOutput('good'),
    ]
    const names = outputs.map((_, i) => String(i))
    const { run, results, agent } = await createResearcherFixture(
      Object.fromEntries(names.map((name) => [name, name])),
    )
    agent.answer = (stdin) => ({ output: outputs[Number(stdin)] as Uint8Array })
    const { notes } = await run(names)
    expect(notes).toMatch(
      /0: .*something else\n1: its file a\/b was not written.*\n2: .*was not written.*\n3: .*something else/,
    )
    // Windows reports a name that is too long as a missing file.
    if (process.platform !== 'win32') expect(notes).toMatch(/\n2: .*too long/)
    expect(Object.keys(results()).filter((name) => name.endsWith('.out'))).toEqual(['4.out'])
  })
})

describe('results after a power cut', () => {
  async function finished() {
    const fixture = await createResearcherFixture({ a: '123' })
    fixture.agent.answer = (stdin) => ({ output: concat(fileRecord('f', stdin), encodeProgramOutput('45')) })
    await fixture.run(['a'])
    return fixture
  }

  it.each([
    ['a.files/f', 0],
    ['a.files/f', 3],
    ['a.out', 0],
  ])('STO-3 are restored if %s has only %d zeros', async (name, length) => {
    const { run, write, results } = await finished()
    write(`out/${name}`, new Uint8Array(length))
    expect((await run(['a'])).code).toBe(0)
    expect(results()).toEqual({ 'a.out': '45', 'a.files/f': '123' })
  })

  it.each([{ 'a.files/f': '12' }, { 'a.files/f': '', 'a.files/notes': 'mine' }])(
    'STO-3 cause a warning, and stay, if the user may have written them: %j',
    async (files) => {
      const { run, write, results } = await finished()
      for (const [name, text] of Object.entries(files)) write(`out/${name}`, text)
      expect(await run(['a'])).toEqual({
        code: 0,
        notes: expect.stringMatching(/a\.files\/f that was changed.*\n.*delete NAME\.out.*1 of 1 result/s),
      })
      expect(results()).toMatchObject(files)
    },
  )
})
