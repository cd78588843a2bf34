import { execFile, spawn } from 'node:child_process'
import { mkdtemp, readdir, readFile, readlink, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

const run = promisify(execFile)
const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const TIMEOUT_MS = 900_000

/** The environment of a shell outside the checkout, so that the checkout's Node is not used. */
const env = Object.fromEntries(
  Object.entries({
    ...process.env,
    PATH: (process.env.PATH ?? '')
      .split(delimiter)
      .filter((folder) => !folder.includes('node_modules'))
      .join(delimiter),
  }).filter(([name]) => !name.startsWith('npm_')),
)

const SOURCES = [
  ['a tarball, packed beside another,', async (folder: string) => packTwice(folder)],
  ['a clone', async () => ['--install-links', `git+file://${ROOT}`]],
] as const

// Installing from a clone builds everything again.
describe.skipIf(process.platform === 'win32').each(SOURCES.slice(0, chooseCaseCount(1, 2)))(
  'askee installed by npm from %s',
  (_name, source) => {
    let folder: string
    const askee = (...args: string[]) => run(join(folder, 'bin/askee'), args, { cwd: folder, env })
    beforeAll(async () => {
      folder = await mkdtemp(join(tmpdir(), 'askee-installed-'))
      const args = ['install', '--global', '--prefix', folder, ...(await source(folder))]
      const { stderr } = await run('npm', args, { cwd: folder, env })
      expect(stderr).not.toContain('EBADENGINE')
    }, TIMEOUT_MS)
    afterAll(() => rm(folder, { recursive: true, force: true }))

    it(
      'CLI-1 the installed package runs its workloads with the same containment as the checkout',
      async () => {
        const { stdout } = await askee('simulate', '--json', '--nodes', '3', '--workload', 'primes')
        expect(JSON.parse(stdout).workloads).toMatchObject([
          { name: 'primes', wrongAccepted: 0, undecided: 0 },
        ])
        const here = await run(process.execPath, [join(ROOT, 'apps/cli/bin/askee.js'), 'doctor', '--json'])
        const { executor } = JSON.parse((await askee('doctor', '--json')).stdout)
        expect(executor.tier).toBe(JSON.parse(here.stdout).executor.tier)
      },
      TIMEOUT_MS,
    )

    it(
      'WSM-8 the installed package instruments a Python-sized program once and reuses the result',
      async () => {
        await writeFile(join(folder, 'large.wasm'), largeProgram())
        const args = ['run', 'large.wasm', '--local', '--sweep', 'n=1']
        const options = { cwd: folder, env: { ...env, ASKEE_CACHE: join(folder, 'cache') } }
        const notes = async () => (await run(join(folder, 'bin/askee'), args, options)).stderr
        expect(await notes()).toContain('Preparing the program')
        expect(await notes()).not.toContain('Preparing the program')
      },
      TIMEOUT_MS,
    )

    it('DSK-2 the installed package has the notices of its native libraries, and the sources of SQLite', async () => {
      const lib = join(folder, 'lib/node_modules/askee/lib')
      expect(await readFile(join(lib, 'THIRD-PARTY-LICENSES'), 'utf8')).toContain('usrsctp')
      const sources = await readdir(join(lib, 'node_modules/better-sqlite3-multiple-ciphers/deps/sqlite3'))
      expect(sources).toContain('sqlite3.c.gz')
    })

    it('DSK-3 the installed package has the files of the browser tab', async () => {
      const installed = await readdir(join(folder, 'lib/node_modules/askee/lib/apps/tab/build'))
      expect(installed).toEqual(expect.arrayContaining(['tab-node.js', 'tab-runner.js', 'tab-sqlite.wasm']))
    })

    it(
      'CLI-1 the installed agent is a single process that stops on request',
      async () => {
        const args = ['agent', '--data', join(folder, 'data'), '--network', 'local', '--no-mdns', '--json']
        const listen = ['--listen', '/ip4/127.0.0.1/tcp/0']
        const agent = spawn(join(folder, 'bin/askee'), [...args, ...listen], {
          env,
          stdio: ['ignore', 'pipe', 'pipe'],
        })
        let log = ''
        agent.stderr.on('data', (text) => {
          log += text
        })
        const ended = new Promise((resolve) => agent.once('exit', resolve))
        for await (const line of createInterface({ input: agent.stdout })) {
          expect(JSON.parse(line)).toHaveProperty('node')
          break
        }
        if (process.platform === 'linux') {
          expect(await readlink(`/proc/${agent.pid}/exe`)).toContain('/node-linux-')
        }
        agent.kill('SIGTERM')
        expect(await ended).toBe(0)
        expect(log).toContain('agent ready')
        expect(log).not.toContain('no WebRTC')
      },
      TIMEOUT_MS,
    )
  },
)

/** Packs the npm package twice concurrently, as parallel tests might, and returns the first package. */
async function packTwice(folder: string): Promise<[string]> {
  const paths = ['askee.tgz', 'other.tgz'].map((name) => join(folder, name))
  const pack = (path: string) =>
    run(process.execPath, [join(ROOT, 'scripts/pack.ts'), path], { cwd: ROOT, env })
  await Promise.all(paths.map(pack))
  expect(await readdir(folder)).toEqual(['askee.tgz', 'other.tgz'])
  return [join(folder, 'askee.tgz')]
}

/** A WASI program that does nothing, followed by a custom section of 16 MiB. */
function largeProgram(): Buffer {
  const sections = [
    '0061736d01000000',
    '0108026000006000017f', // the types () -> () and () -> i32
    '02260116776173695f736e617073686f745f70726576696577310b73636865645f7969656c640001', // imports sched_yield
    '03020100', // one function
    '0503010001', // one page of memory
    '071302066d656d6f72790200065f73746172740001', // exports memory and _start
    '0a040102000b', // an empty body
    '0080808008', // the start of the custom section
  ]
  return Buffer.concat([Buffer.from(sections.join(''), 'hex'), Buffer.alloc(2 ** 24)])
}
