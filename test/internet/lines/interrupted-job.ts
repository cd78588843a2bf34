import assert from 'node:assert/strict'
import { DIRECTIONS, type LineBytes } from './line.ts'
import { MAX_BYTES_RATIO, type Project } from './project.ts'

/** The part of a transfer that precedes its interruption. Starting over would then exceed `MAX_BYTES_RATIO`. */
const INTERRUPTED_AT = 0.7

/**
 * Runs a job that moves `size` bytes each way, and interrupts both transfers. Asserts that the output is right, that the data
 * crossed the line about once, and that the volunteer has no mark against it.
 */
export async function checkInterruptedJob(
  project: Project,
  size: number,
  interrupt: () => Promise<void>,
): Promise<LineBytes> {
  const job = await project.submit({ down: size, up: size })
  for (const direction of DIRECTIONS) {
    await job.moved(direction, INTERRUPTED_AT * size)
    await interrupt()
  }
  await job.finished()
  const bytes = job.bytes()
  const marks = await project.marks()
  const summary = `${formatRatios(bytes, size)}, marks: ${marks.join(', ') || 'none'}`
  assert(Math.max(bytes.down, bytes.up) <= MAX_BYTES_RATIO * size, `too many bytes: ${summary}`)
  assert(marks.length === 0, `the volunteer was blamed: ${summary}`)
  return bytes
}

export function formatRatios({ down, up, udp }: LineBytes, size: number): string {
  return `${(down / size).toFixed(2)} × down, ${(up / size).toFixed(2)} × up, ${Math.round((100 * udp) / (down + up))} % UDP`
}
