import { COMPUTE_PROTOCOL_IDS } from '@askee/compute-protocol/names'
import { AskeeError, encode, type ProtocolName } from '@askee/core'
import { expect, it } from 'vitest'
import type { WorkerContext } from '../src/context.ts'
import { ImageSwarm } from '../src/data/image-swarm.ts'
import type { Permit } from '../src/execution/gated-work.ts'

const { sources, directedSources } = COMPUTE_PROTOCOL_IDS

it('NET-7 a volunteer does not take a restarting requester for an older one', async () => {
  const found = { ticket: new Uint8Array(8), sources: [] }
  const responses = new Map<ProtocolName, object>()
  const request = async (_to: string, protocol: ProtocolName): Promise<Uint8Array> => {
    const response = responses.get(protocol)
    if (response === undefined) throw new AskeeError('mesh/unsupported-protocol', protocol)
    return encode(response)
  }
  const bandwidth = { take() {}, correct() {} }
  const swarm = new ImageSwarm({
    mesh: { request },
    gated: { check() {} },
    bandwidth,
  } as unknown as WorkerContext)
  const permit = { campaign: 'c', manifest: {} } as Permit
  swarm.seed(permit, [], new Set())
  const lookUp = () => swarm.sources(permit, 1, new AbortController().signal)
  await expect(lookUp()).rejects.toMatchObject({ code: 'mesh/unsupported-protocol' })
  responses.set(sources, found).set(directedSources, { ...found, seed: false, forward: false })
  expect(await lookUp()).toMatchObject({ seed: false })
})
