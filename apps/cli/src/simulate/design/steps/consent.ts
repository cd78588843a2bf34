import { readLinkFromFile, renderQrPng } from '@askee/discovery/pictures'
import { SIMULATION_PURPOSE } from '../../campaigns.ts'
import { agreeTo } from '../../invitations.ts'
import { check, type Machine, type Participants, type Testbed } from '../testbed.ts'

/** Invites volunteers on the default terms, through a picture of the QR code. They need no other address of the project. */
export async function invite(project: Machine, volunteers: readonly Machine[]): Promise<void> {
  const terms = { purpose: SIMULATION_PURPOSE, name: project.name }
  const { code } = await project.client.createInvitation({ ...terms, kinds: ['scientific-compute'] })
  const link = await readLinkFromFile(renderQrPng(code))
  await Promise.all(
    volunteers.map(async (volunteer) => {
      const { client, name } = volunteer
      const { id, live } = await client.join(link)
      check(!live, `${name} had consented before it saw the terms`)
      await agreeTo(volunteer, id)
      const { valid } = await project.client.verifyConsent({ token: await client.consentToken(id) })
      check(valid, `${project.name} refuses the consent of ${name}`)
    }),
  )
}

export async function showConsent(
  bed: Testbed,
  { project, follower, volunteers, liar }: Participants,
): Promise<string> {
  bed.awaited = 'the volunteers to consent'
  await Promise.all([invite(project, volunteers), invite(follower, [liar])])
  bed.facts = { volunteers: volunteers.length }
  return `${volunteers.length} volunteers joined ${project.name} from a QR picture and signed its terms; ${liar.name} joined ${follower.name} too`
}

/** Revokes the consent of the task that the idle step left frozen. */
export async function showRevocation(
  bed: Testbed,
  { follower, laptop }: Pick<Participants, 'follower' | 'laptop'>,
): Promise<string> {
  const frozen = await laptop.send({ type: 'sample' })
  await laptop.client.runAnyway({ forMs: 600_000 })
  await bed.waitFor(
    'the frozen task to resume',
    async () => (await laptop.send({ type: 'sample' })).cpuTime > frozen.cpuTime,
  )
  const [task] = (await laptop.client.state()).running
  check(task, `${laptop.name} lists no running task`)
  const token = await laptop.client.consentToken(task.consent)
  bed.awaited = 'the task to be killed'
  const { killMs } = await laptop.client.revoke(task.consent, 'a simulation')
  const { tasks } = await laptop.send({ type: 'sample' })
  check(killMs !== null && tasks === 0, `the task still runs after ${laptop.name} revoked its consent`)
  await bed.waitFor(
    `${follower.name} to refuse the consent`,
    async () => !(await follower.client.verifyConsent({ token })).valid,
  )
  await laptop.client.resumeWork()
  bed.facts = { ms: Math.ceil(killMs) }
  return `${laptop.name} chose "Work now", then revoked in mid task: the task was killed in ${Math.ceil(killMs)} ms, and ${follower.name} refuses the consent`
}
