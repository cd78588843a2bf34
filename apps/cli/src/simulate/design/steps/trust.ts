import { evaluateWorkload, isWorkloadCorrect, type WorkloadRun } from '../../verdict.ts'
import { check, type Machine, type Participants, type Testbed } from '../testbed.ts'
import { findTrust } from './standing.ts'

/** Lists the nodes that a project has quarantined or isolated. */
export async function listExcluded({ client }: Machine): Promise<string[]> {
  const nodes = await client.trust()
  return nodes.filter(({ zone }) => zone === 'quarantined' || zone === 'isolated').map(({ node }) => node)
}

/** @param compute runs the workload on the project's volunteers */
export async function showVoting(
  bed: Testbed,
  { project, liar, victim }: Participants,
  compute: () => Promise<WorkloadRun>,
): Promise<string> {
  // On a busy computer a campaign can end before the liar or the victim has offered to work.
  const { name, tasks, actual } = await bed.waitFor('the votes', async () => {
    const verdict = evaluateWorkload(await compute())
    const { wrongAccepted, undecided, replicasPerTask } = verdict
    check(
      isWorkloadCorrect(verdict),
      `${wrongAccepted} wrong results were accepted, and ${undecided} tasks are undecided`,
    )
    check(replicasPerTask >= 2, `a task had only ${replicasPerTask} replicas`)
    const hasEarned = ((await findTrust(project, victim))?.seen.right ?? 0) > 0
    return hasEarned && (await liar.client.status()).worker.completed > 0 && verdict
  })
  await bed.waitFor('the quarantine of the liar', async () =>
    (await listExcluded(project)).includes(liar.node),
  )
  check((await listExcluded(project)).length === 1, 'an honest volunteer was quarantined')
  return `${tasks} replicated tasks counted ${actual} ${name}; ${liar.name} lied, lost the vote and is quarantined`
}

export async function showGossip(bed: Testbed, { project, follower, liar }: Participants): Promise<string> {
  await bed.waitFor(`the notice to reach ${follower.name}`, async () => {
    const { notices } = await follower.client.zoneNotices()
    return notices.some(({ issuer, node }) => issuer === project.node && node === liar.node)
  })
  const excluded = await listExcluded(follower)
  check(excluded.includes(liar.node), `${follower.name} received the notice, but did not quarantine the liar`)
  check(excluded.length === 1, `${follower.name} quarantined an honest volunteer`)
  return `${follower.name} never worked with ${liar.name}, and quarantined it on the signed notice of ${project.name}`
}
