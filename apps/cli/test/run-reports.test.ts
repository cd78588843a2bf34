import { chmodSync, existsSync, mkdirSync, readFileSync } from 'node:fs'
import { createControlClient } from '@askee/client'
import { concat, utf8 } from '@askee/core'
import {
  DEFAULT_RUN_OPTIONS,
  type JobEvent,
  planJob,
  type RunOptions,
  runJobLocally,
  runJobOnMesh,
} from '@askee/jobs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { compileForWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { encodeOutputRecord, encodeProgramOutput } from './mock-agent.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  writeStdout: vi.fn(),
}))

const hex = (path: string): string => Buffer.from(path).toString('hex')

function emptyFile(path: string): Uint8Array {
  const name = utf8(path)
  return encodeOutputRecord(3, concat(new Uint8Array(Uint32Array.of(name.byteLength).buffer), name))
}

/** The output of a task that prints 0 and has these findings. */
function reporting(findings: readonly string[]): Uint8Array {
  const records = findings.map((finding) => emptyFile(`.askee-report/${finding}`))
  return concat(...records, encodeProgramOutput('0'))
}

/** A study of five tasks, of which the second reports the findings. No native run samples that task. */
async function createStudy(files: Record<string, string>, findings: (folder: string) => readonly string[]) {
  const runtime = { 'runtime/lib/python3.15/os.py': '', native: '#!/bin/sh\necho 0' }
  const study = await createResearcherFixture({ 'study/s.py': '', ...runtime, ...files })
  const { at, agent, write } = study
  write('runtime/python.wasm', ARGUMENT_PRINTER_PROGRAM)
  chmodSync(at('native'), 0o755)
  let answers = 0
  agent.answer = () => ({ output: reporting(++answers === 2 ? findings(at('study')) : []) })
  const run = async (options: Partial<RunOptions> = {}, program = 's.py', args = ['{n}']) => {
    const notices: string[] = []
    const emit = (event: JobEvent) => 'message' in event && notices.push(`${event.type}: ${event.message}`)
    const settings = {
      sweep: [{ name: 'n', values: [...'12345'] }],
      outputDir: 'out',
      ...(program === 's.py' && { runtime: at('runtime') }),
    }
    const context = { emit, root: at('study'), usesStdio: false }
    const job = await planJob(program, args, { ...DEFAULT_RUN_OPTIONS, ...settings, ...options }, context)
    const isSuccess = options.all
      ? (await runJobLocally(job)) === 0
      : await runJobOnMesh(job, createControlClient(at('control.sock')))
    return { isSuccess, text: notices.join('\n') }
  }
  return { ...study, run }
}

describe.skipIf(process.platform === 'win32')("the reports of a script's tasks", () => {
  it('WSM-12 fail a task that lacked a file, until that is declared absent or sent', async () => {
    const { run, agent, at } = await createStudy({ 'study/data/a.csv': '7' }, () => [
      `missed-${hex('data/a.csv')}`,
    ])
    const expected =
      'n=2: looked for data/a.csv, which exists on this computer but was not sent. Add --files data/a.csv'
    for (const [absent, isDelivered] of [
      [[], false],
      [['d*'], true],
      [['other'], false],
    ] as const) {
      const { text, isSuccess } = await run({ absent })
      expect([isSuccess, existsSync(at('study/out/n=2.out'))]).toEqual([isDelivered, isDelivered])
      expect(text.includes(expected)).toBe(!isDelivered)
      expect(readFileSync(at('study/out/results.csv'), 'utf8').includes('failed')).toBe(!isDelivered)
    }
    expect(agent.requests).toHaveLength(1)
    expect((await run({ files: ['data'] })).isSuccess).toBe(true)
    expect(agent.requests).toHaveLength(2)
  })

  it('WSM-12 fail a task that read a variable which is set here, and never show its value', async () => {
    vi.stubEnv('DETECTION_LIMIT', 'private')
    onTestFinished(() => void vi.unstubAllEnvs())
    const { run } = await createStudy({}, () =>
      ['UNSET_HERE', 'DETECTION_LIMIT'].map((name) => `variables-${hex(name)}`),
    )
    const { text } = await run()
    expect(text).toMatch(/n=2: read the environment variable DETECTION_LIMIT, .* --env DETECTION_LIMIT=/)
    expect(text).not.toMatch(/private|UNSET_HERE/)
    expect((await run({ absent: ['DETECTION_*'] })).isSuccess).toBe(true)
  })

  it.for([
    ['/data', 'looked for data, which'],
    ['/other/a.csv', 'Add --files FOLDER/other;'],
    ['../other/a.csv', 'Add --files FOLDER/other;'],
    ['FOLDER/other/a.csv', 'Add --absolute-files FOLDER/other/a.csv'],
    ['.env', 'It may hold secrets'],
    ['data/api_key.txt', 'It may hold secrets'],
    ['..', 'It may hold secrets'],
  ])('WSM-12 give a safe remedy for %s', async ([path = '', expected = '']) => {
    const files = { 'study/data/api_key.txt': '1', 'study/.env': '1', 'other/a.csv': '1' }
    const { run, at } = await createStudy(files, () => [`missed-${hex(path.replace('FOLDER', at('.')))}`])
    expect((await run()).text).toContain(expected.replace('FOLDER', at('.')))
  })

  it('WSM-12 say that a file of a sent folder was withheld', async () => {
    const { run } = await createStudy({ 'study/data/a.csv': '1', 'study/data/.env': '1' }, () => [
      `missed-${hex('data/.env')}`,
    ])
    expect((await run({ files: ['data'] })).text).toContain('n=2: looked for data/.env, which is withheld')
  })

  it('WSM-12 name an entry that a glob would have matched', async () => {
    const files = { 'study/data/a.csv': '1', 'study/data/b.txt': '2', 'study/data/c.csv': '3' }
    const { run } = await createStudy(files, () => [`listed-${hex('data//*.csv')}`])
    expect((await run({ files: ['data/a.csv'] })).text).toContain(
      'n=2: listed data/*.csv, but data/c.csv was not sent',
    )
  })

  it('WSM-12 name a file that a task has under its base name, if that changes what it finds', async () => {
    const files = { 'study/data/a.csv': '1', 'study/b.csv': '2', 'study/data/c.txt': '3', 'study/c.txt': '4' }
    const { run } = await createStudy(files, () => [`listed-${hex('.//*.csv')}`])
    const { text } = await run({ files: ['data/a.csv', 'b.csv', 'data/c.txt'] })
    expect(text).toContain('where a task also has a.csv, which is sent from data/a.csv')
    expect(text).not.toContain('c.txt')
  })

  it.for([
    ['c.txt', "used c.txt, which in a task is the file from FOLDER/ref/c.txt, and not this folder's c.txt"],
    [
      'a.csv',
      'n=2: used a.csv, which in a task is the file from data/a.csv, although this folder has no a.csv',
    ],
    ['r.csv', undefined],
    ['invented.csv', undefined],
  ] as const)('WSM-12 judge the use of the base name %s', async ([name, expected]) => {
    const files = { 'study/data/a.csv': '1', 'ref/c.txt': '3', 'study/c.txt': '4', 'ref/r.csv': '5' }
    const { run, at } = await createStudy(files, () => [`moved-${hex(name)}`])
    const { text } = await run({ files: ['data/a.csv', '../ref/c.txt', '../ref/r.csv'] })
    if (expected === undefined) expect(text).not.toContain('n=2')
    else expect(text).toContain(expected.replace('FOLDER/ref', at('ref')))
  })

  it("WSM-12 are replaced by a refusal if a program's file would hide a local one", async () => {
    const { run, write } = await createStudy({ 'ref/c.txt': '3', 'study/c.txt': '4' }, () => [])
    write('study/p.wasm', ARGUMENT_PRINTER_PROGRAM)
    const files = ['../ref/c.txt']
    await expect(run({ files }, 'p.wasm')).rejects.toThrow('the shared file ../ref/c.txt, and not c.txt')
    expect((await run({ files }, 'p.wasm', files)).isSuccess).toBe(true)
  })

  it('WSM-12 raise no alarm for absent paths, the system, results and folders that were sent whole', async () => {
    const missed = ['absent', '/etc/passwd', '/tmp', 'out', '\0'].map((path) => `missed-${hex(path)}`)
    const listed = ['data', './/d*/*.csv', '../other'].map((path) => `listed-${hex(path)}`)
    const { run, at, write } = await createStudy({ 'study/data/a.csv': '1', 'other/b.csv': '2' }, () => [
      ...missed,
      ...listed,
    ])
    write('native', '#!/bin/sh\ntest -f ../other/b.csv && echo 0')
    mkdirSync(at('study/data/empty'))
    const { text } = await run({ files: ['data', '../other'], compare: 'warn', compareWith: at('native') })
    expect(text).not.toContain('n=2')
    expect(text).toMatch(/: no difference$/m)
  })

  it('WSM-12 name a folder from elsewhere, or a withheld file, that changes what a glob finds', async () => {
    const files = { 'study/data/a.csv': '1', 'study/data/deep/keys.txt': '1', 'other/b.csv': '2' }
    for (const [pattern, expected] of [
      ['**/*.csv', 'where a task also has other, which is sent from'],
      ['**/*.txt', 'data/deep/keys.txt is withheld'],
    ]) {
      const { run } = await createStudy(files, () => [`listed-${hex(`.//${pattern}`)}`])
      expect((await run({ files: ['data', '../other'] })).text).toContain(expected)
    }
  })

  it('WSM-12 cannot control a terminal', async () => {
    const name = 'a\u001b[2J'
    const { run } = await createStudy({ [`study/${name}`]: '1' }, () => [
      `missed-${hex(name)}`,
      `left-${hex(name)}`,
    ])
    const { text } = await run()
    expect(text).toMatch(/n=2: looked for a.*n=2 created a file/s)
    expect(text).not.toContain('\u001b')
  })

  it('WSM-12 name a file that the task missed and then created, but no settings in the home folder', async () => {
    const { run, agent, at } = await createStudy({ 'study/made': '1', 'home/.config/a': '2' }, () => [])
    vi.stubEnv('HOME', at('home'))
    onTestFinished(() => void vi.unstubAllEnvs())
    const findings = [at('home/.config/a'), 'made'].map((path) => `missed-${hex(path)}`)
    agent.answer = () => ({ output: concat(emptyFile('made'), reporting(findings)) })
    expect((await run()).text).toMatch(/looked for made, .* The task then created it/)
  })

  it('WSM-12 do not reveal which files exist to a job from the window', async () => {
    const { run } = await createStudy({ 'study/a.csv': '7' }, () => [`missed-${hex('a.csv')}`])
    const { text } = await run({ isStaging: true })
    expect(text).toContain('n=2 looked in vain for a path such as a.csv')
    expect(text).not.toContain('exists')
  })

  it('WSM-12 mention a file that is not returned, and add no file to the result', async () => {
    const { run, at } = await createStudy({}, () => ['date', `left-${hex('/tmp/a.csv')}`])
    const { text } = await run()
    expect(text).not.toContain('date')
    expect(text).toContain('n=2 created a file that is not returned, such as /tmp/a.csv')
    expect(existsSync(at('study/out/n=2.files'))).toBe(false)
  })

  it('WSM-12 are missing with a runtime that has no stand-ins, and the comparison says so', async () => {
    const { run, at } = await createStudy({}, () => [])
    const { text } = await run({ runtime: at('p.wasm'), compare: 'warn', compareWith: at('native') })
    expect(text).toContain(
      'no difference. Both had only the sent files, and whether they needed others was not checked',
    )
  })
})

it.skipIf(process.platform === 'win32')(
  'WSM-12 listings that are too long to repeat take bounded time, and fail their task',
  async () => {
    const files = Object.fromEntries(Array.from({ length: 700 }, (_, at) => [`study/data/${at}.csv`, '']))
    const patterns = Array.from({ length: 1500 }, (_, at) => `data//*[${'Q'.repeat(4)}]x${at}`)
    const { run } = await createStudy(files, () => patterns.map((pattern) => `listed-${hex(pattern)}`))
    expect((await run()).text).toContain('n=2: missed or listed too many paths to check')
    expect((await run({ absent: ['*'] })).text).not.toContain('too many paths')
  },
)

it.skipIf(process.platform === 'win32')(
  'WSM-12 a lacking file is found among thousands of missed paths',
  async () => {
    const missed = [...Array.from({ length: 5000 }, (_, at) => `old/${at}`), 'late.csv']
    const { run } = await createStudy({ 'study/late.csv': '' }, () =>
      missed.map((path) => `missed-${hex(path)}`),
    )
    expect((await run()).text).toContain('n=2: looked for late.csv')
  },
)

const program = compileForWasi('environment.c')

it.runIf(program && process.platform !== 'win32')(
  'WSM-12 names the file that any task of a compiled program lacks',
  async () => {
    const { run, write } = await createStudy({ 'study/2': '7' }, () => [])
    write('study/p.wasm', program as Uint8Array)
    const { text } = await run({ all: true }, 'p.wasm', ['cat', './{n}'])
    expect(text).toContain('looked for 2, which exists on this computer but was not sent')
  },
)

it.runIf(program && process.platform !== 'win32')(
  'WSM-12 a compiled program does not lack a file that it overwrites or a folder that it creates, even if it traps',
  async () => {
    const { run, write } = await createStudy({ 'study/log': '1', 'study/plots/a': '2' }, () => [])
    write('study/p.wasm', program as Uint8Array)
    // The unknown word makes the program trap, which like a lack of fuel returns no files.
    const words = 'put log exists plots mkdir plots trap{n}'.split(' ')
    expect((await run({ all: true }, 'p.wasm', words)).text).not.toContain('looked for')
  },
)

it.runIf(program && process.platform !== 'win32')(
  'WSM-12 a sent file that both the task and its native run change is no difference',
  async () => {
    const { run, write, at } = await createStudy({ 'study/a': 'old', 'study/b': 'old' }, () => [])
    write('study/p.wasm', program as Uint8Array)
    write('native', '#!/bin/sh\nprintf new >a')
    const options = { all: true, sweep: [], files: ['a', 'b'], compareWith: at('native') }
    expect((await run({ ...options, compare: 'error' }, 'p.wasm', ['put', 'a'])).text).toContain(
      'native run: no difference',
    )
  },
)

describe.runIf(program && process.platform !== 'win32')('a program that opens a fixed name', () => {
  const paths = ['runs/a/model.in', 'runs/b/model.in', 'runs/a/model.cfg', 'runs/b/model.cfg']
  const start = async (name: string, files: string[]) => {
    const study = await createStudy(
      Object.fromEntries(paths.map((path) => [`study/${path}`, path])),
      () => [],
    )
    study.write('study/p.wasm', program as Uint8Array)
    study.write('study/model.in', 'template')
    return study.run({ all: true, sweep: [], each: ['runs/*/model.in'], files }, 'p.wasm', [
      'cat',
      `./${name}`,
    ])
  }

  it.for([
    ['model.in', 'looked for model.in, but has that file only as its standard input'],
    ['model.cfg', 'looked for model.cfg, which may be runs/a/model.cfg or runs/b/model.cfg'],
  ] as const)("WSM-12 does not get another task's %s", async ([name, expected]) => {
    expect((await start(name, [`runs/a/${name}`])).text).toContain(expected)
  })

  it('WSM-12 is refused a shared file with the name of its input', async () => {
    await expect(start('other', ['model.in'])).rejects.toThrow(
      'shared file model.in, and not runs/a/model.in',
    )
  })
})
