import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { RUN_COMMAND_TIMEOUT_MS, RunCommandFixture } from '../../fixtures/run-fleet.ts'

let fleet: RunCommandFixture

beforeAll(async () => {
  // f = 1: two equal answers decide, so two honest nodes outvote the liar.
  fleet = await RunCommandFixture.start(2, 1)
}, RUN_COMMAND_TIMEOUT_MS)

afterAll(() => fleet?.stop(), RUN_COMMAND_TIMEOUT_MS)

describe('askee run', () => {
  it(
    'CMP-9 gives the same bytes as a local run despite a cheating node',
    async ({ skip }) => {
      const words = await fleet.compareWithNative('words.c')
      if (words === undefined) return skip('no compiler for C here')
      // The same command again has nothing left to send.
      const { client } = fleet.requester
      const sent = (await client.campaigns()).length
      expect(await fleet.run(...words)).toMatchObject({ code: 0 })
      expect(await client.campaigns()).toHaveLength(sent)
    },
    RUN_COMMAND_TIMEOUT_MS,
  )
})
