import { tmpdir } from 'node:os'
import { errorCode } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { usableMemoryBytes } from '../../../src/features/compute/slots.ts'
import { assertLimitsFitMachine, readMachineCapacity } from '../../../src/features/consents/machine-limits.ts'

const laptop = { memoryBytes: 8 * 1024 ** 3, diskBytes: 256e9 }

function refusal(limits: Parameters<typeof assertLimitsFitMachine>[1], machine = laptop): unknown {
  try {
    assertLimitsFitMachine(machine, limits)
    return null
  } catch (error) {
    return error
  }
}

describe('the limits in a consent that the owner writes', () => {
  it('PRO-2 are rejected with a reason if they exceed the machine capacity', () => {
    expect(refusal({ ramMbMax: 8192, storageGbMax: 256 })).toBeNull()
    const error = refusal({ ramMbMax: 16_384, storageGbMax: 300 })
    expect(errorCode(error)).toBe('consent/above-machine')
    expect((error as Error).message).toBe(
      "you cannot allow 16384 MiB of memory, because this computer has 8192 MiB, nor 300 GB of disk, because this computer's disk has 256 GB",
    )
    expect(readMachineCapacity(tmpdir()).memoryBytes).toBe(usableMemoryBytes())
    expect(readMachineCapacity(tmpdir()).diskBytes).toBeGreaterThan(1e9)
  })

  it('PRO-2 may be a fraction of a gigabyte on a small disk', () => {
    const small = { ...laptop, diskBytes: 0.95e9 }
    expect(refusal({ ramMbMax: 256, storageGbMax: 0.5 }, small)).toBeNull()
    expect((refusal({ ramMbMax: 256, storageGbMax: 1 }, small) as Error).message).toMatch(/has 0\.95 GB$/)
  })
})
