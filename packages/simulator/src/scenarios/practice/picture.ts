import { type ControlClient, PRACTICE_PICTURE } from '@askee/client'
import { HOUR, MIB, MINUTE } from '@askee/core/units'
import { loadModule } from '@askee/workloads'

const { columns, rows, tilePixels } = PRACTICE_PICTURE
export const TILES: number = columns * rows
export const KIND = 'scientific-compute'

/** Parts of the Mandelbrot set, which are drawn in turn. */
const VIEWS = [
  { x: -0.7453, y: 0.1127, width: 0.012 },
  { x: -0.65, y: 0, width: 3.3 },
  { x: -0.16, y: -1.035, width: 0.05 },
] as const
/** Enough that the user can follow the tiles, and catch a task while it runs. */
const ITERATIONS_PER_TILE = 120_000_000
const RESOURCES = {
  fuel: '100000000000',
  memoryBytes: 64 * MIB,
  outputBytes: 3 * tilePixels ** 2,
  wallTimeMs: MINUTE,
}

export interface Tile {
  readonly index: number
  /** RGB bytes in base64. */
  readonly pixels: string
}

/** Submits one picture after another as a job, and yields each accepted tile. */
export async function* drawPictures(
  project: ControlClient,
  purpose: string,
): AsyncGenerator<Tile & { picture: number }> {
  const module = await project.putBlock(await loadModule('mandelbrot'))
  for (let picture = 1; ; picture++) {
    const view = VIEWS[(picture - 1) % VIEWS.length] ?? VIEWS[0]
    const inputs = await Promise.all(
      Array.from({ length: TILES }, (_, index) => project.putBlock(encodeTile(view, index))),
    )
    const job = { purpose, module, inputs, resources: RESOURCES, deadlineMs: HOUR }
    const { id } = await project.submit({ ...job, kind: KIND, f: 0, minReputation: 0 })
    for await (const result of project.results(id)) {
      if (result.type === 'over') break
      if (result.type !== 'accepted' || !result.output) throw new Error('a tile could not be computed')
      yield { picture, index: result.index, pixels: result.output }
    }
  }
}

function encodeTile({ x, y, width }: (typeof VIEWS)[number], index: number): Uint8Array {
  const side = width / columns
  const input = Buffer.alloc(32)
  input.writeDoubleLE(x + ((index % columns) - columns / 2) * side, 0)
  input.writeDoubleLE(y + (Math.floor(index / columns) - rows / 2) * side, 8)
  input.writeDoubleLE(side / tilePixels, 16)
  input.writeUInt32LE(tilePixels, 24)
  input.writeUInt32LE(ITERATIONS_PER_TILE, 28)
  return input
}
