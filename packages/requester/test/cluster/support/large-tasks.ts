import type { CampaignSpec } from '../../../src/api.ts'
import { createCampaignSpec } from './cluster.ts'

/** An output size above the inline limit of a reveal. */
export const LARGE_OUTPUT_BYTES = 70_000

/** A campaign whose outputs are distinct and too large to be sent inline. */
export function createLargeOutputCampaign(count: number): CampaignSpec {
  return createCampaignSpec(0, {
    inputs: Array.from({ length: count }, (_, i) => new Uint8Array(LARGE_OUTPUT_BYTES).fill(i)),
    resources: {
      fuel: 1_000_000n as never,
      memoryBytes: 65_536,
      outputBytes: LARGE_OUTPUT_BYTES,
      wallTime: 5000,
    },
  })
}
