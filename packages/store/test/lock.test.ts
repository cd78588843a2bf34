import { mkdtempSync, readdirSync, realpathSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { lockDirectory } from '../src/lock.ts'

vi.mock('node:os', async (original) => ({ ...(await original<object>()), hostname: vi.fn() }))
const readMounts = vi.hoisted(() => vi.fn())
vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>()
  const readFileSync = (path: string, encoding: 'utf8') =>
    path === '/proc/self/mounts' ? readMounts() : fs.readFileSync(path, encoding)
  return { ...fs, readFileSync, statfsSync: vi.fn() }
})

const [EXT4, NFS, FUSE] = [0xef53, 0x6969, 0x65735546]
let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee lock-'))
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

describe.runIf(process.platform === 'linux')('a FUSE mount after a crash under another host name', () => {
  function lockMount(type: string): void {
    const point = realpathSync(folder).replaceAll(' ', '\\040')
    readMounts.mockReturnValue(
      `a ${point} autofs rw\nb ${point} ${type} rw\nc / fuseblk rw\nd ${point}2 ext4 rw\n`,
    )
    writeFileSync(join(folder, 'lock-host'), 'earlier')
    lockOn('container', FUSE)()
  }

  it.each(['fuseblk', 'fuse.fuse-overlayfs', 'fuse.shfs'])('opens on the local %s', (type) => {
    expect(() => lockMount(type)).not.toThrow()
  })

  it.each(['fuse.sshfs', 'fuse'])('stays locked on %s, which may be shared', (type) => {
    expect(() => lockMount(type)).toThrow('on earlier')
  })
})
