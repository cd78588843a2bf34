import { mkdtempSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { lockDirectory } from '../src/lock.ts'

vi.mock('node:os', async (original) => ({ ...(await original<object>()), hostname: vi.fn() }))
vi.mock('node:fs', async (original) => ({ ...(await original<object>()), statfsSync: vi.fn() }))

const [EXT4, NFS] = [0xef53, 0x6969]
let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-lock-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

function lockOn(host: string, type: number): () => void {
  vi.mocked(hostname).mockReturnValue(host)
  vi.mocked(statfsSync).mockReturnValue({ type } as never)
  return lockDirectory(folder)
}

it('names the computer that holds the file lock', () => {
  const release = lockOn('login1', EXT4)
  expect(() => lockOn('login2', EXT4)).toThrow('on the computer login1')
  release()
  expect(readdirSync(folder)).toEqual(['lock'])
})

it('locks a local disk after a crash under another host name', () => {
  writeFileSync(join(folder, 'lock-host'), 'earlier')
  expect(() => lockOn('laptop', EXT4)()).not.toThrow()
})

describe.runIf(process.platform === 'linux')('a network file system whose locks are local', () => {
  it('excludes a second computer until the first releases the directory', () => {
    const release = lockOn('login1', NFS)
    for (const name of ['lock', 'lock-journal']) rmSync(join(folder, name), { force: true })
    expect(() => lockOn('login2', NFS)).toThrow(/on login1.*rm .*lock-host/)
    release()
    lockOn('login2', NFS)()
  })

  it('lets the same computer continue after a crash', () => {
    writeFileSync(join(folder, 'lock-host'), 'login1')
    expect(() => lockOn('login1', NFS)()).not.toThrow()
  })

  it('yields to a computer that has not written its name yet', () => {
    writeFileSync(join(folder, 'lock-host'), '')
    expect(() => lockOn('login2', NFS)).toThrow('on another computer')
  })
})
