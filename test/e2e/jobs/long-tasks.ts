import type { CampaignSubmission } from '@askee/client'
import { HOUR, MIB } from '@askee/core/units'
import { prepareTask } from '@askee/wasi'
import { type Code, get, i32, ModuleBuilder, type } from '@askee/wasm/testing'
import { type InProcessAgent, TEST_CONSENT_PURPOSE } from '../../fixtures/mesh.ts'

/** Submits a campaign with the options that `askee run` chooses when the invitation has the default limits. */
export async function submit(
  requester: InProcessAgent,
  module: Uint8Array,
  more: Partial<CampaignSubmission>,
): Promise<string> {
  const { id } = await requester.client.submit({
    purpose: TEST_CONSENT_PURPOSE,
    kind: 'scientific-compute',
    module: await requester.client.putBlock(module),
    inputs: [{ base64: '' }],
    resources: { fuel: `${2n ** 60n}`, memoryBytes: 2048 * MIB, outputBytes: 16 * MIB, wallTimeMs: 8 * HOUR },
    limits: 'ceilings',
    baseline: { memoryBytes: 256 * MIB, wallTimeMs: HOUR },
    deadlineFrom: 'progress',
    deadlineMs: 7 * 24 * HOUR,
    f: 0,
    minReputation: 0,
    ...more,
  })
  return id
}

/** Builds an ordinary WASI program, which does not export `step()`. */
export async function program(code: Code): Promise<Uint8Array> {
  const builder = new ModuleBuilder()
  builder.importFunction('wasi_snapshot_preview1', 'sched_yield', [], [type.i32])
  builder.memory(1, null).exportMemory()
  const bytes = builder.exportFunction('_start', builder.func([], [], [type.i32], code)).bytes()
  return (await prepareTask(bytes, { memoryBytes: 2048 * MIB })).module
}

/** Builds a loop that uses much fuel in little time, so that a task reaches several checkpoints in seconds. */
export function burn(turns: number): Code {
  const body = Array.from({ length: 500 }, (): Code => [i32(1), 0x1a])
  return [0x03, 0x40, body, get(0), i32(1), 0x6a, 0x22, 0, i32(turns), 0x49, 0x0d, 0, 0x0b]
}
