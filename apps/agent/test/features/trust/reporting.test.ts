import type { NodeId } from '@askee/core'
import type { CampaignEvent } from '@askee/requester'
import { expect, it } from 'vitest'
import { publishTrustReports } from '../../../src/features/trust/service.ts'

it('CON-1 TRU-2 publishes proof of a volunteer’s broken commitment only if the volunteer agreed to being reported on, and the job is open', () => {
  const published: (readonly Uint8Array[])[] = []
  const agreed = new Set(['anna' as NodeId])
  let happen: (event: CampaignEvent) => void = () => {}
  const requester = {
    list: () => [{ id: 'c', admission: 'anyone' }, { id: 'private', admission: 'invited' }, { id: 'unset' }],
    admission: { mode: 'any-invitation' },
    onEvent(listener: typeof happen) {
      happen = listener
      return () => {}
    },
  }
  const publish = async (_: string, documents: readonly Uint8Array[]) => void published.push(documents)
  publishTrustReports(requester as never, { agreed: () => agreed }, { publishIfDue: () => {} }, { publish })
  for (const [byte, node] of ['anna', 'bert'].entries()) {
    const evidence = [Uint8Array.of(byte)]
    const accusation = { node: node as NodeId, offence: 'broken-commitment', task: 'c/0', evidence }
    for (const campaign of ['c', 'private', 'unset'])
      happen({ type: 'accused', campaign, accusation } as never)
  }
  expect(published).toEqual([[Uint8Array.of(0)]])
})
