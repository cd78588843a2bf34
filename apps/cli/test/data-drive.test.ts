import { resolve } from 'node:path'
import { expect, it, vi } from 'vitest'
import { trackDrive } from '../src/background/data-drive.ts'

/** The device of each existing path, or the error of reading it. */
const disk = vi.hoisted(() => ({ paths: new Map<string, number | string>() }))

vi.mock('node:fs', async (original) => ({
  ...(await original<object>()),
  realpathSync: (path: string) => path,
  statSync(path: string) {
    const found = disk.paths.get(path) ?? 'ENOENT'
    if (typeof found === 'string') throw Object.assign(new Error(found), { code: found })
    return { dev: BigInt(found) }
  },
}))

function mount(paths: Record<string, number | string>): void {
  disk.paths = new Map(Object.entries(paths).map(([path, found]) => [resolve(path), found]))
}

it.each<[string, Record<string, number | string>, boolean]>([
  ['unchanged', { '/': 1, '/mnt': 2, '/mnt/data': 2 }, false],
  ['moved', { '/': 1, '/mnt': 2 }, false],
  ['unreachable', { '/': 1, '/mnt': 'EIO', '/mnt/data': 'EIO' }, false],
  ['unmounted', { '/': 1, '/mnt': 1 }, true],
  ['unmounted with its mount point', { '/': 1 }, true],
  ['gone with its drive letter', {}, true],
  ['hidden by another drive', { '/': 1, '/mnt': 3, '/mnt/data': 3 }, true],
])('OPS-9 detects whether the drive has changed if the data directory is %s', (_, after, expected) => {
  mount({ '/': 1, '/mnt': 2, '/mnt/data': 2 })
  const hasChanged = trackDrive(resolve('/mnt/data'))
  mount(after)
  expect(hasChanged()).toBe(expected)
})
