import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { acquireLock, ensureCachedFolder, releaseLocksOfThread } from '../src/cache.ts'
import { fetchWheel } from '../src/wheel.ts'

let cache = ''
beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), 'askee-cache-'))
  vi.stubEnv('ASKEE_CACHE', cache)
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(cache, { recursive: true })
})

describe('the cache of tools', () => {
  const fill = (folder: string): Promise<void> => writeFile(join(folder, 'file'), 'content')

  it('WSM-6 fills an entry once for concurrent callers', async () => {
    const counted = vi.fn(fill)
    const [folder] = await Promise.all([
      ensureCachedFolder('tool', counted),
      ensureCachedFolder('tool', counted),
    ])
    expect(readFileSync(join(folder, 'file'), 'utf8')).toBe('content')
    expect(counted).toHaveBeenCalledOnce()
  })

  it('WSM-6 leaves nothing after a failed attempt', async () => {
    const failing = (folder: string) => fill(folder).then(() => Promise.reject(new Error('disk full')))
    await expect(ensureCachedFolder('tool', failing)).rejects.toThrow('disk full')
    expect(readdirSync(cache)).toEqual(['locks'])
  })

  it('goes on without a lock if the cache cannot be written', async () => {
    writeFileSync(join(cache, 'file'), '')
    vi.stubEnv('ASKEE_CACHE', join(cache, 'file', 'askee'))
    using lock = await acquireLock('folder', () => {})
    expect(lock.isHeld).toBe(false)
  })

  /** A script that begins to fill the entry, reports that, and never ends. */
  const HOLDER = `import(${JSON.stringify(new URL('../src/cache.ts', import.meta.url).href)}).then(({ ensureCachedFolder }) =>
    ensureCachedFolder('tool', () => new Promise(() => { console.log('filling'); setInterval(() => {}, 1000) })))`

  it('WSM-6 reports that it waits for another process, and takes over when that is killed', async () => {
    const holder = spawn(process.execPath, ['--eval', HOLDER], { stdio: ['ignore', 'pipe', 'inherit'] })
    await once(holder.stdout, 'data')
    const note = vi.fn(() => holder.kill('SIGKILL'))
    await ensureCachedFolder('tool', fill, note)
    expect(note).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(/^Waiting for another build.*tool$/))
    expect(readdirSync(cache)).toEqual(['locks', 'tool'])
  })

  it('WSM-6 takes over from a terminated thread, whose process id is still in use', async () => {
    const holder = new Worker(HOLDER, { eval: true, stdout: true })
    const { threadId } = holder
    await once(holder.stdout, 'data')
    await holder.terminate()
    await releaseLocksOfThread(threadId)
    expect(readdirSync(cache)).toEqual(['locks'])
    expect(readdirSync(await ensureCachedFolder('tool', fill))).toEqual(['file'])
  })

  it('WSM-6 explains how to install pip if a download needs pip and it is missing', async () => {
    vi.stubEnv('PATH', cache)
    await expect(
      fetchWheel({ name: 'tool', version: '1', sha256: [], description: 'the tool' }, { note: vi.fn() }),
    ).rejects.toMatchObject({
      code: 'cli/download',
      message: expect.stringContaining('python3-pip'),
    })
  })

  it.skipIf(process.platform === 'win32')(
    'WSM-8 runs pip in a temporary folder instead of the user’s current folder',
    async () => {
      const log = join(cache, 'folders')
      writeFileSync(join(cache, 'python3'), `#!/bin/sh\npwd -P >> '${log}'\n`, { mode: 0o755 })
      vi.stubEnv('PATH', cache)
      await fetchWheel({ name: 'tool', version: '1', sha256: [], description: 'the tool' }, { note: vi.fn() })
      const scratch = expect.stringContaining('tool-1.partial-')
      expect(readFileSync(log, 'utf8').trim().split('\n')).toEqual([scratch, scratch])
    },
  )
})
