import { HOUR } from '@askee/core/units'
import { SIMULATION_PURPOSE } from '../campaigns.ts'
import { DEFAULT_ASSURANCE } from '../options.ts'
import type { Machine } from './testbed.ts'

/** Assembles a module with one page of memory, whose `run` consists of these few instructions. */
function assemble(...instructions: number[]): Uint8Array {
  const sections = Buffer.from(
    '0061736d0100000001040160000003020100050401010101071002066d656d6f727902000372756e0000',
    'hex',
  )
  const body = [0x00, ...instructions, 0x0b]
  return Uint8Array.from([...sections, 0x0a, body.length + 2, 0x01, body.length, ...body])
}

/** `(loop (br 0))` */
export const ENDLESS_LOOP = assemble(0x03, 0x40, 0x0c, 0x00, 0x0b)
/** `(i32.store (i32.const -4) (i32.const 0))` */
export const WILD_WRITE = assemble(0x41, 0x7c, 0x41, 0x00, 0x36, 0x02, 0x00)
export const NO_OPERATION = assemble()

/** Submits a campaign of one task, and returns its ID. */
export async function submitTask(
  { client }: Machine,
  module: Uint8Array,
  { f = 1, fuel = 1_000_000n } = {},
): Promise<string> {
  const { id } = await client.submit({
    purpose: SIMULATION_PURPOSE,
    kind: 'scientific-compute',
    module: await client.putBlock(module),
    inputs: [{ base64: '' }],
    resources: { fuel: `${fuel}`, memoryBytes: 65_536, outputBytes: 1024, wallTimeMs: HOUR / 2 },
    f,
    assurance: DEFAULT_ASSURANCE,
    deadlineMs: HOUR,
    minReputation: 0,
  })
  return id
}
