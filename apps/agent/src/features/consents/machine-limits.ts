import { statfsSync } from 'node:fs'
import { AskeeError } from '@askee/core'
import { usableMemory } from '../compute/slots.ts'

const MIB = 1_048_576

/** What there is to give. Bytes. */
export interface Machine {
  readonly memoryBytes: number
  readonly diskBytes: number
}

/** @param directory on the disk that tasks use */
export function machineAt(directory: string): Machine {
  const { blocks, bsize } = statfsSync(directory)
  // A disk of no blocks is one that does not say: a tmpfs without a limit, and some network disks.
  return { memoryBytes: usableMemory(), diskBytes: blocks * bsize || Number.POSITIVE_INFINITY }
}

/**
 * Whoever writes terms of their own is told when this machine does not have so much: it would be no limit. An invitation may name more: it is
 * made for many machines.
 * @throws AskeeError `consent/above-machine`
 */
export function assertWithin(
  { memoryBytes, diskBytes }: Machine,
  { ramMbMax, storageGbMax }: { readonly ramMbMax: number; readonly storageGbMax: number },
): void {
  const memory = Math.floor(memoryBytes / MIB)
  // To the hundredth: a small disk has less than one.
  const disk = Math.floor(diskBytes / 1e7) / 100
  const wrong = [
    ...(ramMbMax > memory ? [`${ramMbMax} MiB of memory, because this computer has ${memory} MiB`] : []),
    ...(storageGbMax > disk
      ? [`${storageGbMax} GB of disk, because this computer's disk has ${disk} GB`]
      : []),
  ]
  if (wrong.length > 0) {
    throw new AskeeError('consent/above-machine', `you cannot allow ${wrong.join(', nor ')}`)
  }
}
