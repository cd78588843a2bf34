import type { RequesterComponents } from '../components.ts'
import type { EventOf } from '../coordinator/state/events.ts'
import type { Campaign } from './campaign.ts'

/** What the placement filters need to know about nodes beyond the coordinator's state. */
export function collectNodeFacts(
  {
    trusted = new Set(),
    familiar,
    mayWorkAlone,
  }: Pick<RequesterComponents, 'trusted' | 'familiar' | 'mayWorkAlone'>,
  { signed, reconnecting, liveness }: Campaign,
): Pick<EventOf<'assign'>, 'trusted' | 'familiar' | 'reputable' | 'reconnecting'> {
  return {
    trusted,
    ...(familiar && { familiar }),
    ...(mayWorkAlone && { reputable: { has: (node) => mayWorkAlone(node, signed.manifest.kind) } }),
    reconnecting: { has: (node) => reconnecting.has(node) || liveness.unresponsive.has(node) },
  }
}
