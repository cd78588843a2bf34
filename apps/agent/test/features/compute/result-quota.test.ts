import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '@askee/core'
import { MIB } from '@askee/core/units'
import { createBlockStore } from '@askee/store'
import { afterAll, expect, it } from 'vitest'
import { canMountDisks, mountSmallDisk } from '../../../../../test/fixtures/small-disk.ts'
import { createResultQuota } from '../../../src/features/compute/result-quota.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-results-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it.skipIf(!canMountDisks)(
  'GOV-10 unused inputs give way to a result on a full disk (needs root on Linux)',
  async () => {
    mountSmallDisk(folder, 10 * MIB)
    const blocks = await createBlockStore(
      { clock: systemClock },
      { directory: join(folder, 'blocks'), maxBytes: 1e10 },
    )
    await blocks.put(new Uint8Array(8 * MIB))
    const quota = createResultQuota(blocks, join(folder, 'results'))
    expect(quota.freeDiskBytes(4 * MIB)).toBeLessThan(4 * MIB)
    await expect.poll(() => quota.freeDiskBytes(4 * MIB)).toBeGreaterThan(4 * MIB)
  },
)
