import type { NodeId } from '@askee/core'
import type { SharedComponents } from '../../http/components.ts'

export type DismissalComponents = Pick<SharedComponents, 'markers' | 'sentinel' | 'trust'> & {
  readonly suspectedProjects: Pick<SharedComponents['suspectedProjects'], 'consentsOf' | 'resume'>
  readonly audit: { readonly watch: { readonly health: { assertGood(): void } } }
}

/**
 * Dismisses a node's impostor alarm and demotion as false, so that it works, or is worked for, again.
 * @throws AskeeError `audit/*`, `store/*` if consents would be resumed from data that was rolled back
 */
export async function dismissBehaviorAlarm(components: DismissalComponents, node: NodeId): Promise<void> {
  const { markers, sentinel, trust, suspectedProjects, audit } = components
  if (suspectedProjects.consentsOf(node).length > 0) audit.watch.health.assertGood()
  if (markers?.partners().some(({ peer, alarm, tier }) => peer === node && (alarm !== null || tier === 3)))
    markers.accept(node)
  if (sentinel.demotedNodes().includes(node)) await sentinel.dismiss(node)
  trust.acquit(node)
  suspectedProjects.resume(node)
}
