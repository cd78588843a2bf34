import { statfsSync } from 'node:fs'
import { expect, it, vi } from 'vitest'
import { measureDisk, readFileSystemSize } from '../src/adapters/disk-space.ts'

vi.mock('node:fs', async (original) => ({ ...(await original<object>()), statfsSync: vi.fn() }))

it.each([
  ['virtiofs', { bsize: 2 ** 20, frsize: 4096 }],
  ['a version of Node without frsize', { bsize: 4096 }],
])('GOV-10 measures the size, the free space and the reserve on %s', (_, sizes) => {
  vi.mocked(statfsSync).mockReturnValue({ ...sizes, blocks: 1000, bavail: 10 } as never)
  expect(readFileSystemSize('.')).toEqual({ totalBytes: 4_096_000, freeBytes: 40_960 })
  expect(measureDisk('.')).toMatchObject({ freeBytes: 40_960, reserveBytes: 204_800 })
})
