import { isAbsolute } from 'node:path'
import type { BehaviorView, behaviorRoutes } from '@askee/client'
import { AskeeError } from '@askee/core'
import { publicKeyFromNodeId } from '@askee/keys'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { NameLookup } from '../alarms/names.ts'
import { type DismissalComponents, dismissBehaviorAlarm } from './dismissal.ts'
import { highestTier } from './tiers.ts'

export function createBehaviorHandlers(
  components: DismissalComponents & { readonly namesOf: NameLookup },
): RouteHandlers<typeof behaviorRoutes> {
  const { markers, sentinel, namesOf } = components
  const behavior = (): BehaviorView[] => {
    const partners = markers?.partners() ?? []
    const names = namesOf(partners.map(({ peer }) => peer))
    return partners.map(({ odd, ...partner }) => ({
      ...partner,
      name: names.get(partner.peer) ?? null,
      odd: odd && { since: odd.since },
      tier: highestTier([markers, sentinel], partner.peer),
    }))
  }
  return {
    behavior,
    acceptBehavior: async ({ params: { node: id } }) => {
      const partners = (markers?.partners() ?? [])
        .filter(({ alarm, tier }) => alarm !== null || tier === 3)
        .map(({ peer }) => peer)
      const mapped = sentinel.demotedNodes()
      const [node, other] = [...new Set([...partners, ...mapped])].filter((one) => one.includes(id))
      if (node === undefined) {
        if (markers === null) return []
        throw new AskeeError('behavior/no-alarm', `there is no alarm about a computer ${id}`)
      }
      if (other !== undefined)
        throw new AskeeError('behavior/ambiguous-node', `${id} matches several computers: ${node}, ${other}`)
      await dismissBehaviorAlarm(components, node)
      return behavior()
    },
    telemetry: () => sentinel.poll(),
    attachTelemetry: ({ body }) => {
      if (!isAbsolute(body.folder))
        throw new AskeeError('control/bad-request', `expected an absolute path, received ${body.folder}`)
      // Throws for an invalid node ID.
      for (const { node } of body.sources) publicKeyFromNodeId(node)
      return sentinel.configure(body).then(sentinel.poll)
    },
    detachTelemetry: () => sentinel.configure(null).then(sentinel.poll),
  }
}
