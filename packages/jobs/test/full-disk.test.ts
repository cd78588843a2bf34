import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { MIB } from '@askee/core/units'
import { afterAll, expect, it } from 'vitest'
import { canMountDisks, mountSmallDisk } from '../../../test/fixtures/small-disk.ts'
import { writeOutcome } from '../src/results/outputs.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-output-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it.skipIf(!canMountDisks)(
  'GOV-10 a result that would take the disk’s reserve leaves none of its files (needs root on Linux)',
  () => {
    mountSmallDisk(folder, 10 * MIB)
    const write = (megabytes: number) => {
      const files = [{ path: 'a', bytes: new Uint8Array(5 * MIB) }]
      const output = {
        stdout: new Uint8Array(megabytes * MIB),
        stderr: new Uint8Array(1),
        files,
        exitCode: 0,
      }
      return writeOutcome(folder, 'task', { output, trap: null })
    }
    expect(() => write(4.75)).toThrow(/the disk is too full\. .* Free at least 0\.3 MB/)
    expect(readdirSync(folder)).toEqual([])
    expect(write(4)).toBeNull()
  },
)
