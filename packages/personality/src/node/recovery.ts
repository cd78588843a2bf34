import type { PersonalityView } from '@askee/client'
import {
  errorText,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timestamp,
} from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { z } from 'zod'
import { assessRecovery, type PartnerGreeter } from '../index.ts'

export type PersonalityRecoveryComponents = NodeContext & {
  readonly mesh: Pick<Mesh, 'peers' | 'onPeer'>
  readonly greeting: Pick<PartnerGreeter, 'greet'>
  /** Called when a partner proves when this personality was created. */
  readonly onBirth: (birth: Timestamp) => Promise<void>
}

/** For one day after a restore, asks peers for their records of this personality. */
export interface PersonalityRecovery extends Startable {
  begin(): void
  /** The progress of the recovery, or null if the personality was never restored. */
  view(): PersonalityView['recovery']
}

/** How long this node contacts partners after a restore. Any other partner learns of the restore at its next interaction. */
const RECOVERY_DURATION: Milliseconds = 24 * 3_600_000
const RETRY_INTERVAL: Milliseconds = 60_000
const MAX_OBSERVATIONS = 1000

const observationSchema = z.strictObject({
  partner: z.string().transform((id) => id as NodeId),
  interactions: z.number(),
  isProven: z.boolean(),
})
const stateSchema = z.strictObject({
  since: z.number(),
  observations: z.array(observationSchema).max(MAX_OBSERVATIONS),
})

export function createPersonalityRecovery(components: PersonalityRecoveryComponents): PersonalityRecovery {
  const { mesh, greeting, onBirth, clock, timers, logger } = components
  const file = openStateFile(components, 'recovery', stateSchema)
  let state: z.output<typeof stateSchema> | null = null
  const asked = new Set<NodeId>()
  let subscriptions: readonly (() => void)[] = []

  const ask = async (partner: NodeId): Promise<void> => {
    if (state === null || clock.now() - state.since > RECOVERY_DURATION) return
    if (asked.has(partner) || state.observations.length >= MAX_OBSERVATIONS) return
    asked.add(partner)
    try {
      const { known } = await greeting.greet(partner).catch((error: unknown) => {
        // The peer may be starting, or greeting this agent at the same time.
        asked.delete(partner)
        throw error
      })
      if (known === null) return
      const { interactions, isProven, birth } = known
      state = { ...state, observations: [...state.observations, { partner, interactions, isProven }] }
      file.write(state)
      if (birth !== null) await onBirth(birth)
    } catch (error) {
      logger.debug({ partner, error: errorText(error) }, 'a peer could not be asked for this agent’s history')
    }
  }
  const askAll = (): void => {
    for (const peer of mesh.peers()) void ask(peer)
  }
  return {
    begin() {
      state = { since: clock.now(), observations: [] }
      file.write(state)
      asked.clear()
      askAll()
    },
    view: () => (state === null ? null : { since: state.since, ...assessRecovery(state.observations) }),
    async start() {
      const read = file.read()
      state = read === undefined || read === 'damaged' ? null : read
      for (const { partner } of state?.observations ?? []) asked.add(partner)
      subscriptions = [
        mesh.onPeer((peer, connection) => {
          if (connection === 'connected') void ask(peer)
        }),
        timers.every(RETRY_INTERVAL, askAll),
      ]
    },
    async stop() {
      for (const unsubscribe of subscriptions) unsubscribe()
    },
  }
}
