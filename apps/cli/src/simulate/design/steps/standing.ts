import type { NodeTrustView } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import { agreeTo } from '../../invitations.ts'
import { check, type Machine, type Participants, type Testbed } from '../testbed.ts'

export async function findTrust({ client }: Machine, { node }: Machine): Promise<NodeTrustView | undefined> {
  return (await client.trust()).find((record) => record.node === node)
}

/** Agrees to the project's terms, which a restore has offered again. */
async function agreeAgain(machine: Machine, project: Machine): Promise<void> {
  const offer = (await machine.client.consents('all')).find(({ requester }) => requester === project.node)
  check(offer, `the recovery code did not bring ${project.name} back`)
  await agreeTo(machine, offer.id)
}

/** @param earned the project's record of the victim before its machine was lost */
export async function showStanding(
  bed: Testbed,
  { project, victim, liar }: Participants,
  earned: NodeTrustView | undefined,
): Promise<string> {
  const replacement = bed.machines.find(({ role }) => role === 'replacement')
  check(replacement && earned, `${victim.name} had earned no reputation`)
  check(await findTrust(project, victim), `the reputation of ${victim.name} moved without a consent`)
  await agreeAgain(replacement, project)
  const restored = await bed.waitFor('the reputation to move', () => findTrust(project, replacement))
  // Reputation fades a little in the minutes between the two readings.
  const isSame = restored.seen.right === earned.seen.right && restored.reputation > 0.99 * earned.reputation
  check(isSame, `the reputation of ${victim.name} fell from ${earned.reputation} to ${restored.reputation}`)
  check(
    (await findTrust(project, victim)) === undefined,
    `${victim.name} has its reputation on two computers`,
  )

  const { code } = await liar.client.recoveryCode()
  // A personality that has just been active cannot be restored.
  await bed.skip(2 * MINUTE)
  bed.awaited = 'a new computer to start'
  const escapee = await bed.launch('replacement', liar.label)
  await escapee.client.restoreComputer({ code })
  await agreeAgain(escapee, project)
  const { standing } = await bed.waitFor('the answer of the project', async () =>
    (await escapee.client.participation()).projects.find(({ requester }) => requester === project.node),
  )
  const isExcluded = standing?.status === 'quarantined' || standing?.status === 'isolated'
  check(isExcluded, `${liar.name} escaped its quarantine on a new computer`)
  bed.facts = { reputation: restored.reputation }
  return `the new computer of ${victim.name} consented again, and has its reputation of ${restored.reputation.toFixed(2)}; ${liar.name} did the same with its own code, and stays quarantined`
}
