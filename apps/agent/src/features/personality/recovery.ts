import type { PersonalityView } from '@askee/client'
import {
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timestamp,
} from '@askee/core'
import { type Greeting, recoveryOf } from '@askee/personality'
import { z } from 'zod'
import type { AgentContext } from '../../runtime/context.ts'
import { stateFile } from '../../runtime/state-file.ts'

export type PersonalityRecoveryComponents = AgentContext & {
  readonly mesh: Pick<Mesh, 'peers' | 'onPeer'>
  readonly greeting: Pick<Greeting, 'greet'>
  /** Somebody proved when this personality was born. */
  readonly onBirth: (birth: Timestamp) => Promise<void>
}

/** After a loss: asks those who knew this personality, for a day. */
export interface PersonalityRecovery extends Startable {
  begin(): void
  /** Null where nothing was lost. */
  view(): PersonalityView['recovery']
}

/** Who was not met by then hears of it when there is something to do together. */
const ASKS_FOR: Milliseconds = 24 * 3_600_000
/** Whoever could not answer is asked again after so long. */
const AGAIN: Milliseconds = 60_000
const MAX_OBSERVATIONS = 1000

const observationSchema = z.strictObject({
  partner: z.string().transform((id) => id as NodeId),
  interactions: z.number(),
  isProven: z.boolean(),
})
const keptSchema = z.strictObject({
  since: z.number(),
  observations: z.array(observationSchema).max(MAX_OBSERVATIONS),
})

export function createPersonalityRecovery(components: PersonalityRecoveryComponents): PersonalityRecovery {
  const { mesh, greeting, onBirth, clock, timers, logger } = components
  const file = stateFile(components, 'recovery', keptSchema)
  let kept: z.output<typeof keptSchema> | null = null
  const asked = new Set<NodeId>()
  let ends: readonly (() => void)[] = []

  const ask = async (partner: NodeId): Promise<void> => {
    const isOver = kept === null || clock.now() - kept.since > ASKS_FOR
    if (kept === null || isOver || asked.has(partner) || kept.observations.length >= MAX_OBSERVATIONS) return
    asked.add(partner)
    try {
      const { known } = await greeting.greet(partner).catch((error: unknown) => {
        // It may be starting, or greeting this agent.
        asked.delete(partner)
        throw error
      })
      if (known === null) return
      const { interactions, isProven, birth } = known
      kept = { ...kept, observations: [...kept.observations, { partner, interactions, isProven }] }
      file.write(kept)
      if (birth !== null) await onBirth(birth)
    } catch (error) {
      logger.debug({ partner, error: errorText(error) }, 'a peer was not asked who this agent was')
    }
  }
  const askAll = (): void => {
    for (const peer of mesh.peers()) void ask(peer)
  }
  return {
    begin() {
      kept = { since: clock.now(), observations: [] }
      file.write(kept)
      asked.clear()
      askAll()
    },
    view: () => (kept === null ? null : { since: kept.since, ...recoveryOf(kept.observations) }),
    async start() {
      const read = file.read()
      kept = read === undefined || read === 'damaged' ? null : read
      for (const { partner } of kept?.observations ?? []) asked.add(partner)
      ends = [
        mesh.onPeer((peer, state) => {
          if (state === 'connected') void ask(peer)
        }),
        timers.every(AGAIN, askAll),
      ]
    },
    async stop() {
      for (const end of ends) end()
    },
  }
}
