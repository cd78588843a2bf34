import { AskeeError, readFileSystemSize } from '@askee/core'
import { MIB } from '@askee/core/units'
import { usableMemoryBytes } from '../compute/slots.ts'

/** The machine's total memory and disk space. */
export interface MachineCapacity {
  readonly memoryBytes: number
  readonly diskBytes: number
}

/** @param directory a folder on the disk that tasks use */
export function readMachineCapacity(directory: string): MachineCapacity {
  const { totalBytes } = readFileSystemSize(directory)
  // A tmpfs without a limit and some network disks report zero blocks, which means that the size is unknown.
  return { memoryBytes: usableMemoryBytes(), diskBytes: totalBytes || Number.POSITIVE_INFINITY }
}

/**
 * Rejects limits that the owner typed for a consent if they exceed the machine's memory or disk, because such limits would
 * have no effect. The limits in an invitation are not checked, since an invitation is meant for many machines.
 * @throws AskeeError `consent/above-machine`
 */
export function assertLimitsFitMachine(
  { memoryBytes, diskBytes }: MachineCapacity,
  { ramMbMax, storageGbMax }: { readonly ramMbMax: number; readonly storageGbMax: number },
): void {
  const memory = Math.floor(memoryBytes / MIB)
  // Rounded to hundredths, because a small disk has less than 1 GB.
  const disk = Math.floor(diskBytes / 1e7) / 100
  const wrong: string[] = []
  if (ramMbMax > memory) wrong.push(`${ramMbMax} MiB of memory, because this computer has ${memory} MiB`)
  if (storageGbMax > disk)
    wrong.push(`${storageGbMax} GB of disk, because this computer's disk has ${disk} GB`)
  if (wrong.length > 0)
    throw new AskeeError('consent/above-machine', `you cannot allow ${wrong.join(', nor ')}`)
}
