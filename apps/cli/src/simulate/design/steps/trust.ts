import { evaluateWorkload, isWorkloadCorrect, type WorkloadRun } from '../../verdict.ts'
import { NO_OPERATION, submitTask } from '../tasks.ts'
import { check, type Machine, type Participants, type Testbed } from '../testbed.ts'
import { invite } from './consent.ts'
import { findTrust } from './standing.ts'

const NEWCOMER_REPUTATION = 0.05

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
  bed.facts = { tasks, primes: Number(actual) }
  return `${tasks} replicated tasks counted ${actual} ${name}; ${liar.name} lied, and ${project.name}, as referee, refuted and quarantined it`
}

export async function showGossip(bed: Testbed, { project, follower, liar }: Participants): Promise<string> {
  // A project learns who its volunteers are when they offer to work. The task waits, because a vote needs two.
  const campaign = await submitTask(follower, NO_OPERATION)
  const { issuer, volunteers } = await bed.waitFor(`the notice to reach ${follower.name}`, async () =>
    (await follower.client.volunteerWarnings()).warnings.at(0),
  )
  check(
    issuer === project.node && volunteers.join() === liar.node,
    `${follower.name} was warned, but not by ${project.name} about the liar`,
  )
  check(
    (await listExcluded(follower)).length === 0,
    `${follower.name} obeyed a project that it does not follow`,
  )
  await follower.client.follow(issuer)
  const excluded = await listExcluded(follower)
  check(
    excluded.includes(liar.node),
    `${follower.name} follows ${project.name}, but did not quarantine the liar`,
  )
  check(excluded.length === 1, `${follower.name} quarantined an honest volunteer`)
  await follower.client.cancelCampaign(campaign, 'a simulation')
  return `${follower.name} began a job, and A's signed notice warned it of ${liar.name}; B's owner chose to follow A, which quarantined the liar there too`
}

/** @param credited the nodes that earned credit in the project's first campaign, after which it publishes its report */
export async function showReputation(
  bed: Testbed,
  { project, follower, volunteers, liar }: Participants,
  credited: readonly string[],
): Promise<string> {
  const known = volunteers.findLast((machine) => machine !== liar && credited.includes(machine.node))
  check(known, 'no volunteer has earned credit')
  // A project lists only the volunteers that it has met.
  await invite(follower, [known])
  await submitTask(follower, NO_OPERATION, { f: 0 })
  const { reputation, heard } = await bed.waitFor(`the report to reach ${follower.name}`, async () => {
    const record = await findTrust(follower, known)
    const isDone = (await follower.client.status()).campaigns.running.length === 0
    return isDone && record?.heard !== undefined && { ...record, heard: record.heard }
  })
  check(
    heard.right > 0 && reputation > 2 * NEWCOMER_REPUTATION,
    `the report left the reputation at ${reputation}`,
  )
  // The idle step needs this project to have no other working volunteer.
  for (const { id, requester } of (await known.client.status()).consents.live)
    if (requester === follower.node) await known.client.revoke(id, 'a simulation')
  bed.facts = { volunteer: known.label, reputation }
  return `${known.name} joined ${follower.name} for one task; with the report of ${project.name}, its reputation there is ${reputation.toFixed(2)}; a newcomer has ${NEWCOMER_REPUTATION}`
}
