import type { NodeTrustView } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import { check, type Machine, type Participants, type Testbed } from '../testbed.ts'
import { invite } from './consent.ts'

export async function findTrust({ client }: Machine, { node }: Machine): Promise<NodeTrustView | undefined> {
  return (await client.trust()).find((record) => record.node === node)
}

/** @param earned the project's record of the victim before its machine was lost */
export async function showStanding(
  bed: Testbed,
  { project, victim, liar }: Participants,
  earned: NodeTrustView | undefined,
): Promise<string> {
  const replacement = bed.machines.find(({ role }) => role === 'replacement')
  check(replacement && earned, `${victim.name} had earned no reputation`)
  check(await findTrust(project, victim), `the standing of ${victim.name} moved without a consent`)
  await invite(project, [replacement])
  const restored = await bed.waitFor('the reputation to move', () => findTrust(project, replacement))
  // Reputation fades a little in the minutes between the two readings.
  const isSame = restored.seen.right === earned.seen.right && restored.reputation > 0.99 * earned.reputation
  check(isSame, `the reputation of ${victim.name} fell from ${earned.reputation} to ${restored.reputation}`)
  check((await findTrust(project, victim)) === undefined, `${victim.name} has its reputation on two nodes`)

  const shares = await liar.client.splitPersonality({ total: 5, threshold: 3 })
  // A personality that has just been active cannot be restored.
  await bed.skip(2 * MINUTE)
  bed.awaited = 'a new machine to start'
  const escapee = await bed.launch('replacement', liar.label, { bootstrap: project.addresses })
  await escapee.client.restorePersonality(shares.slice(0, 3))
  await invite(project, [escapee])
  const { standing } = await bed.waitFor('the answer of the project', async () =>
    (await escapee.client.participation()).projects.at(0),
  )
  const isExcluded = standing?.status === 'quarantined' || standing?.status === 'isolated'
  check(isExcluded, `${liar.name} escaped its quarantine on a new machine`)
  bed.facts = { reputation: restored.reputation }
  return `the new machine of ${victim.name} has its reputation of ${restored.reputation.toFixed(2)}; ${liar.name} restored too, and was told that it stays quarantined`
}
