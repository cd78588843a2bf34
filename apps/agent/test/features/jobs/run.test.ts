import { once } from 'node:events'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import type { JobFileRole } from '@askee/client'
import { RunRecord } from '@askee/jobs/record'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ensureCachedFolder } from '../../../../../packages/toolchain/src/cache.ts'
import { compileModules } from '../../../../../test/fixtures/modules.ts'
import { JobFolder } from '../../../src/features/jobs/folder.ts'
import { type JobRunRequest, runJob } from '../../../src/features/jobs/run.ts'

let directory: string
let folder: JobFolder
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'askee-job-'))
  mkdirSync(join(directory, 'job'))
  symlinkSync(join(directory, 'job'), join(directory, 'link'), 'junction')
  folder = new JobFolder(join(directory, 'link'))
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(directory, { recursive: true, maxRetries: 5 })
})

const runTrial = (request: JobRunRequest, signal: AbortSignal) =>
  runJob(folder, request, () => Promise.reject(new Error('a trial needs no agent')), signal)

const add = (role: JobFileRole, path: string, content: string | Buffer): Promise<void> =>
  folder.add(role, path, Readable.from([content]))

/** Adds a program that prints the file in its first argument and then its input. It never ends if the input is `*`. */
async function addPrefixProgram(input: string): Promise<void> {
  const modules = await compileModules(['prefix'])
  await add('program', 'prefix.wasm', readFileSync(modules.path('prefix')))
  modules.remove()
  await add('shared', 'notes/head.txt', '> ')
  await add('inputs', 'reefs/a.txt', input)
}

describe('the trial run of a job', () => {
  it('DSH-1 sees shared files at their uploaded paths, and logs no path of this machine', async () => {
    await addPrefixProgram('one')
    const outcome = await runTrial(
      { args: ['notes/head.txt', process.execPath] },
      new AbortController().signal,
    )
    expect(outcome).toEqual({
      succeeded: true,
      output: '> one',
      log: expect.stringMatching(/^reefs.a\.txt \(.*fuel\n$/),
    })
    const entries = RunRecord.read(join(folder.path, 'trial'))
    expect(entries.get('a.txt')?.source).toBe(join('..', 'inputs', 'reefs', 'a.txt'))
  })

  it('DSH-1 logs why a program cannot run', async () => {
    await add('program', 'empty.wasm', '')
    const { succeeded, log } = await runTrial({ args: [] }, new AbortController().signal)
    expect([succeeded, log]).toEqual([
      false,
      expect.stringMatching(/^askee: wasm\/malformed: empty\.wasm is not a WebAssembly module/),
    ])
  })

  it('DSH-1 kills its task when it is cancelled', async () => {
    await addPrefixProgram('*')
    const abort = new AbortController()
    const outcome = runTrial({ args: ['notes/head.txt'] }, abort.signal)
    // The result's name is reserved just before the task starts.
    await expect.poll(() => RunRecord.read(join(folder.path, 'trial')).size).toBe(1)
    abort.abort()
    expect(await outcome).toMatchObject({
      succeeded: false,
      log: expect.stringContaining('it was stopped (cancelled)'),
    })
  })

  it.skipIf(process.platform === 'win32')(
    'DSH-1 stops during a download without waiting for it, and releases the cache',
    async () => {
      const server = createServer().listen(0, '127.0.0.1')
      await once(server, 'listening')
      const download = `net.connect(${(server.address() as AddressInfo).port}, "127.0.0.1").resume()`
      const pip = `#!/bin/sh\n[ "$3" = --version ] || exec '${process.execPath}' --eval '${download}'\n`
      writeFileSync(join(directory, 'python3'), pip, { mode: 0o755 })
      vi.stubEnv('PATH', directory)
      vi.stubEnv('ASKEE_CACHE', join(directory, 'cache'))
      await add('program', 'task.py', '')
      const abort = new AbortController()
      const outcome = runTrial({ args: [] }, abort.signal)
      const [socket] = (await once(server, 'connection')) as [Socket]
      socket.on('error', () => undefined)
      onTestFinished(() => {
        socket.destroy()
        server.close()
      })
      const [name = ''] = readdirSync(join(directory, 'cache', 'locks'))
      expect(readdirSync(join(directory, 'cache'))).toContainEqual(expect.stringContaining(`${name}.partial`))
      abort.abort()
      expect(await outcome).toMatchObject({ succeeded: false })
      expect(readdirSync(join(directory, 'cache'))).toEqual(['locks'])
      // This would wait for ever if the lock were still held.
      await ensureCachedFolder(name, async () => {})
    },
  )
})
