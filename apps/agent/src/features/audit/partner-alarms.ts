import { describeLogStart, type IdentityConflict } from '@askee/audit'
import type { AlarmAnswer } from '@askee/client'
import { errorText, type NodeId, type Startable } from '@askee/core'
import type { Uses } from '../../http/components.ts'
import type { AlarmSource } from '../alarms/sources.ts'
import { dismissBehaviorAlarm } from '../behavior/dismissal.ts'

type Components = Uses<
  'audit' | 'consentService' | 'markers' | 'requester' | 'sentinel' | 'suspectedProjects' | 'trust'
>

/** The alarms about partners whose identity two computers use. */
export interface IdentityConflictAlarms extends Startable {
  readonly source: AlarmSource
}

/**
 * Neither computer can prove that it is the owner's, so the identity exchanges no work with this node until a person decides.
 * A project's consents are suspended. A volunteer is blocked, because a block follows the standing if a recovery code moves it.
 */
export function createIdentityConflictAlarms(components: Components): IdentityConflictAlarms {
  const { audit, suspectedProjects, consentService, logger } = components
  const { admission } = components.requester
  const { conflicts } = audit.watch
  const cleanup: (() => void)[] = []

  const isProject = (node: NodeId): boolean =>
    suspectedProjects.consentsOf(node).length > 0 ||
    (suspectedProjects.hasExpired(node) && !audit.watch.isVolunteer(node))
  const statusOf = (node: NodeId): string => admission.standingOf(node).status
  // A thief can retire a volunteer with its recovery secret, so that alone decides nothing.
  const isShutOut = (node: NodeId): boolean =>
    admission.isTransferred(node) || statusOf(admission.holderOf(node)) === 'blocked'

  /** The owner may already have confirmed the same theft, by answering the project's impostor alarm. */
  const needsAnswer = ({ node }: IdentityConflict): boolean =>
    isProject(node) || audit.watch.isVolunteer(node) || !components.markers?.isConfirmed(node)

  function stopWork({ node }: IdentityConflict): void {
    suspectedProjects.suspend(node)
    if (audit.watch.isVolunteer(node) && !isShutOut(node))
      admission.change(admission.holderOf(node), { decision: 'blocked' })
  }

  function handleNew(conflict: IdentityConflict): void {
    const { node, log, rival } = conflict
    audit.log
      .append({ action: 'audit.peer-copied', subject: node, outcome: 'failed', content: { log, rival } })
      .catch((error: unknown) => logger.error({ error: errorText(error) }, 'a conflict could not be logged'))
    logger.warn({ node }, 'two computers use the identity of a partner')
    // The researcher has already decided about such a node.
    if (!isProject(node) && isShutOut(node)) conflicts.close(node)
    else stopWork(conflict)
  }

  /** The researcher also decides by unblocking the volunteer, or by moving its standing. */
  function closeDecided(changed: NodeId | undefined): void {
    for (const { node } of conflicts.list()) {
      const holder = admission.holderOf(node)
      if (holder === changed && !isProject(node) && statusOf(holder) !== 'blocked') conflicts.close(node)
    }
  }

  async function answer(node: NodeId, given: AlarmAnswer): Promise<void> {
    const [first, ...others] = suspectedProjects.consentsOf(node).map(({ id }) => id)
    if (given === 'real') {
      if (first !== undefined) await consentService.revoke(first, "the project's key was stolen", others)
      components.markers?.confirm(node)
      return conflicts.close(node)
    }
    if (first !== undefined) audit.watch.health.assertGood()
    const holder = admission.holderOf(node)
    if (statusOf(holder) === 'blocked') admission.change(holder, { decision: null })
    conflicts.close(node)
    await dismissBehaviorAlarm(components, node)
  }

  function describe({ node, began, reason }: IdentityConflict): string[] {
    const details =
      began === null || reason === null
        ? ['A computer with this identity has reported that another computer uses it too.']
        : [
            'One computer began a new audit log with this identity, and another still uses the earlier log.',
            `${describeLogStart({ at: began, reason })}.`,
          ]
    if (!isProject(node) && audit.watch.isVolunteer(node))
      details.push(
        `Neither gets work. Ask its owner in person or by phone. After a theft, the owner joins with a new identity, and you run: askee volunteers move ${node} NEW`,
      )
    return details
  }

  return {
    source: () =>
      conflicts
        .list()
        .filter(needsAnswer)
        .map((conflict) => ({
          kind: 'partner-identity',
          node: conflict.node,
          at: conflict.at,
          details: describe(conflict),
          answer: (given) => answer(conflict.node, given),
        })),
    async start() {
      // The evidence may have arrived before this start, or just before a crash.
      for (const conflict of conflicts.list()) stopWork(conflict)
      cleanup.push(conflicts.onOpen(handleNew), admission.onChange(closeDecided))
    },
    async stop() {
      for (const clean of cleanup.splice(0)) clean()
    },
  }
}
