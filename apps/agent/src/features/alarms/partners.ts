import type { MarkerService } from '@askee/behavior'
import type { AlarmAnswer } from '@askee/client'
import type { NodeId } from '@askee/core'
import { SUSPICION_PERIOD } from '@askee/trust'
import type { Uses } from '../../http/components.ts'
import { dismissBehaviorAlarm } from '../behavior/dismissal.ts'
import type { Alarm, AlarmSource } from './sources.ts'

type Components = Uses<
  'audit' | 'consentService' | 'markers' | 'requester' | 'roster' | 'sentinel' | 'suspectedProjects' | 'trust'
>

type MarkerAlarm = NonNullable<ReturnType<MarkerService['alarmOf']>>

const EVIDENCE: Readonly<Record<MarkerAlarm['cause'], string>> = {
  impostor:
    'Its messages have the right key, but not the secret that it shares with this computer. It may also have lost its files.',
  copy: 'Two computers sent messages in turn, and both have its key and the secret that it shares with this computer.',
}

/**
 * The alarms about impostors and demoted nodes. After the answer `real` the detector keeps its suspicion, so that the key stays
 * distrusted. The alarm is closed because the node is then blocked, or has no consent. A thief can retire a stolen volunteer
 * with its recovery secret, so the alarm follows the standing.
 */
export function createPartnerAlarms(components: Components): AlarmSource {
  const { markers, sentinel, trust, roster, suspectedProjects, consentService, clock } = components
  const { admission } = components.requester
  const isDecided = (node: NodeId): boolean =>
    admission.isTransferred(node) ||
    ['blocked', 'removed'].includes(admission.standingOf(admission.holderOf(node)).status)
  const block = (node: NodeId): void => admission.change(admission.holderOf(node), { decision: 'blocked' })
  const answering =
    (node: NodeId, confirm: (node: NodeId) => unknown) =>
    async (answer: AlarmAnswer): Promise<void> => {
      await (answer === 'real' ? confirm(node) : dismissBehaviorAlarm(components, node))
    }
  const revoke = async (node: NodeId): Promise<void> => {
    const [first, ...others] = suspectedProjects.consentsOf(node).map(({ id }) => id)
    if (first !== undefined) await consentService.revoke(first, "the project's key was stolen", others)
    markers?.confirm(node)
  }

  function listImpostors(node: NodeId, { at, cause }: MarkerAlarm): Alarm[] {
    const holder = admission.holderOf(node)
    const moved =
      holder === node ? [] : [`A recovery code has since moved its reputation and membership to ${holder}.`]
    const shared = { node, at, details: [EVIDENCE[cause], ...moved] }
    const isProject =
      suspectedProjects.consentsOf(node).length > 0 ||
      (suspectedProjects.hasExpired(node) && !markers?.isConfirmed(node))
    const isVolunteer =
      holder !== node || roster.consentEndOf(node) !== undefined || trust.countFinished(node) > 0
    const alarms: Alarm[] = []
    if (isProject) alarms.push({ ...shared, kind: 'project-impostor', answer: answering(node, revoke) })
    if (isVolunteer && !isDecided(node))
      alarms.push({ ...shared, kind: 'volunteer-impostor', answer: answering(node, block) })
    return alarms
  }

  function listDemotion(node: NodeId): Alarm[] {
    // Dismissing the demotion would dismiss the impostor alarm too.
    if (markers?.alarmOf(node)) return []
    const given = suspectedProjects.consentsOf(node)
    if (given.length > 0 ? given.every(({ live }) => !live) : isDecided(node)) return []
    const { until, demotedUntil } = trust.standing(node)
    const isQuarantined = trust.restriction(node)?.status === 'suspected'
    const end = (isQuarantined ? until : demotedUntil) ?? clock.now() + SUSPICION_PERIOD
    const details = [
      sentinel.tierOf(node) === 3
        ? 'A web site that you mapped to it logged a flood of failures.'
        : 'It sent far more messages than usual, most of them refusals.',
    ]
    const confirm = given.length > 0 ? suspectedProjects.suspend : block
    return [{ kind: 'demotion', node, at: end - SUSPICION_PERIOD, details, answer: answering(node, confirm) }]
  }

  return () => {
    const partners = markers?.partners() ?? []
    const demoted = new Set([
      ...partners.flatMap(({ peer, tier }) => (tier === 3 ? peer : [])),
      ...sentinel.demotedNodes(),
      // The markers forget a demotion at a restart, but its quarantine lasts.
      ...[...trust.stopped].filter(
        (node) =>
          trust.restriction(node)?.status === 'suspected' && trust.history(node).at(-1)?.cause === 'behavior',
      ),
    ])
    return [
      ...partners.flatMap(({ peer, alarm }) => (alarm === null ? [] : listImpostors(peer, alarm))),
      ...[...demoted].flatMap(listDemotion),
    ]
  }
}
