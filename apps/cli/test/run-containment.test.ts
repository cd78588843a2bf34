import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdirSync, readFileSync, utimesSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { delimiter } from 'node:path'
import { createControlClient } from '@askee/client'
import { DEFAULT_RUN_OPTIONS, planJob, type RunOptions, runJobOnMesh } from '@askee/jobs'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createResearcherFixture } from './run-command.ts'

const canContain =
  spawnSync('bwrap', ['--unshare-all', '--ro-bind', '/', '/', 'python3', '--version']).status === 0

afterEach(() => void vi.unstubAllEnvs())

/** The mock agent's task prints nothing, so the message about the difference quotes what the native run has printed. */
async function createFixture() {
  const one = await createResearcherFixture({ sent: 'SENT', unsent: 'UNSENT' })
  const compare = async (code: string, changes: Partial<RunOptions> = { compare: 'warn' }) => {
    one.write('s.py', `import os, sys\nFOLDER = ${JSON.stringify(one.at('.'))}\n${code}`)
    const options = { ...DEFAULT_RUN_OPTIONS, runtime: one.at('p.wasm'), files: ['sent'], ...changes }
    const emit = vi.fn()
    const job = await planJob(one.at('s.py'), ['x'], options, { emit, root: one.at('.'), usesStdio: false })
    await runJobOnMesh(job, createControlClient(one.at('control.sock')))
    return emit.mock.calls.map(([event]) => event.message).join('\n')
  }
  return { ...one, compare }
}

const inWorker = (method: string, call: string): string =>
  `import multiprocessing; __name__ == "__main__" and print(multiprocessing.get_context("${method}").Pool(1).map(${call}))`

describe.runIf(canContain)('the native run of a script', () => {
  it.each([
    ['print(open("sent").read(), open(FOLDER + "/sent").read())', 'native: SENT SENT'],
    ['print(sorted(os.listdir(FOLDER)))', "native: ['s.py', 'sent']"],
    ['print(os.environ.get("LAB_TOKEN"), os.listdir(os.path.expanduser("~")))', "native: None ['.cache']"],
    ['for name in ".cache/a", "fit": open(os.path.expanduser("~/" + name), "w")', '(file home/fit)'],
    ['import getpass, tempfile; tempfile.mkstemp(); print(getpass.getuser())', 'native: user'],
    ['print(__name__, sys.argv, os.path.exists(__file__))', "native: __main__ ['s.py', 'x'] True"],
    ['import pickle, sqlite3, ssl; print(pickle.loads(pickle.dumps(abs))(-2))', 'native: 2'],
    [inWorker('forkserver', 'os.path.exists, [FOLDER + "/unsent", "sent"]'), 'native: [False, True]'],
    [inWorker('spawn', 'abs, [-1]'), 'native: [1]'],
    ['os.symlink(FOLDER + "/unsent", "a"); os.symlink(FOLDER, "b")', 'no difference'],
    ['os.rename("../task", "../b"); os.symlink(FOLDER, "../task")', 'replaced its folder with a link'],
    ['os.mkdir("/results")', 'not compared with a native run: its containment stopped the script'],
    ['open(os.__file__, "a")', 'not compared with a native run: its containment stopped the script'],
  ])('CMP-25 sees only Python and the sent files: %s', async (code, expected) => {
    vi.stubEnv('LAB_TOKEN', 'secret')
    expect(await (await createFixture()).compare(code)).toContain(expected)
  })

  it.each([{}, { compareWith: 'python3' }])(
    'CMP-25 changes no file and reaches no server, with %o',
    async (named) => {
      const { at, compare } = await createFixture()
      const server = createServer().listen(0, '127.0.0.1')
      onTestFinished(() => void server.close())
      await once(server, 'listening')
      const code = `import socket
for name in "sent", "unsent", "new": os.system(f"echo changed > {FOLDER}/{name}")
print(socket.socket().connect_ex(("127.0.0.1", ${(server.address() as AddressInfo).port})) == 0)`
      expect(await compare(code, { compare: 'warn', ...named })).toContain('native: False')
      const contents = ['sent', 'unsent'].map((name) => readFileSync(at(name), 'utf8'))
      expect([...contents, existsSync(at('new'))]).toEqual(['SENT', 'UNSENT', false])
    },
  )

  it('CMP-25 finds the packages of a virtual environment in the project, but not the project', async () => {
    const { at, write, compare } = await createFixture()
    execFileSync('python3', ['-m', 'venv', '--without-pip', at('.')])
    const folder = execFileSync(at('bin/python'), ['-c', 'import site; print(site.getsitepackages()[0])'])
    write(
      `${String(folder)
        .trim()
        .slice(at('.').length + 1)}/units.py`,
      'METER = 100',
    )
    const code = 'print(__import__("uni" + "ts").METER, os.path.exists(FOLDER + "/unsent"))'
    expect(await compare(code, { compare: 'warn', compareWith: at('bin/python') })).toContain(
      'native: 100 False',
    )
  })

  it('CMP-25 runs no module of the project while it asks Python for its folders', async () => {
    const { at, write, compare } = await createFixture()
    write('glob.py', `open(${JSON.stringify(at('ran'))}, "w")`)
    vi.stubEnv('PYTHONPATH', at('.'))
    expect(await compare('print(7)')).toContain('native: 7')
    expect(existsSync(at('ran'))).toBe(false)
  })

  it('CMP-25 needs --compare-with where the system forbids containment', async () => {
    const { at, write, compare } = await createFixture()
    mkdirSync(at('bin'))
    write('bin/bwrap', '#!/bin/sh\necho "bwrap: No permissions to create a new namespace" >&2; exit 1')
    chmodSync(at('bin/bwrap'), 0o755)
    vi.stubEnv('PATH', [at('bin'), process.env.PATH].join(delimiter))
    const code = 'open(FOLDER + "/ran", "w")'
    expect(await compare(code)).toMatch(/not compared.*No permissions.*add --compare-with python3/)
    expect(existsSync(at('ran'))).toBe(false)
    expect(await compare(code, { compare: 'warn', compareWith: 'python3' })).toContain('with your rights')
    expect(existsSync(at('ran'))).toBe(true)
  })

  it('WSM-12 gets the real file times', async () => {
    const { at, compare } = await createFixture()
    utimesSync(at('sent'), 1234, 1234)
    expect(await compare('print(int(os.path.getmtime("sent")))')).toContain('native: 1234')
  })

  it('WSM-9 happens only if the caller asks, which the window does not', async () => {
    const { compare } = await createFixture()
    for (const changes of [{}, { compare: false } as const])
      expect(await compare('print(1)', changes)).not.toMatch(/also running|native: 1/)
  })
})
