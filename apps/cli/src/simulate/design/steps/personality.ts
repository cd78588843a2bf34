import type { PersonalityView } from '@askee/client'
import { errorCode } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import { NO_OPERATION, submitTask } from '../tasks.ts'
import { check, type Machine, type Participants, type Testbed } from '../testbed.ts'
import { invite } from './consent.ts'
import { listExcluded } from './trust.ts'

const DEAD_HOLDERS = 3

/** Returns where the core fragment of a machine's personality is stored. */
export async function findCoreFragment({
  client,
}: Machine): Promise<PersonalityView['fragments']['own'][number] | undefined> {
  return (await client.personality()).fragments.own.find(({ kind }) => kind === 'core')
}

export async function showFragments(
  bed: Testbed,
  { volunteers, victim, liar }: Participants,
): Promise<string> {
  bed.awaited = 'a new computer to start'
  const [{ id }, { code }, replacement] = await Promise.all([
    victim.client.personality(),
    victim.client.recoveryCode(),
    bed.launch('replacement', victim.label),
  ])
  const { key, holders } = await bed.waitFor('the fragment to be stored', async () => {
    const core = await findCoreFragment(victim)
    return core !== undefined && core.holders.length >= core.wanted && core
  })

  // The owner dies first, so that it cannot replace the holders.
  await victim.kill()
  // Later steps need the projects and the liar.
  const dead = volunteers
    .filter((machine) => machine !== liar && holders.includes(machine.node))
    .slice(0, DEAD_HOLDERS)
  await Promise.all(dead.map((machine) => machine.kill()))
  await bed.observer?.refresh()
  // A personality that has just been active cannot be restored.
  await bed.skip(2 * MINUTE)
  bed.awaited = 'the fragment to be found'
  await replacement.client.restoreComputer({ code })
  const loss = `was lost with ${dead.length} of the ${holders.length} computers that stored its backup`
  // The answer follows all of the machine's earlier events.
  await replacement.send({ type: 'sample' })
  check(replacement.foundFragments.has(key), `no core fragment was found after ${victim.name} ${loss}`)
  check((await replacement.client.personality()).id === id, 'the new computer has another personality')
  bed.facts = { killed: dead.length, holders: holders.length }
  return `${victim.name} saved its recovery code, and ${loss}; a new computer with only that code found its fragments`
}

export async function showImpostor(bed: Testbed, { project, victim }: Participants): Promise<string> {
  const listSuspects = async (): Promise<string[]> =>
    (await project.client.behavior()).filter(({ alarm }) => alarm !== null).map(({ peer }) => peer)
  // Partners raise no alarms on their first day.
  await bed.skip(25 * HOUR)
  // The dead owner's fragment has now expired.
  bed.fragmentOwner = bed.machines.find(({ role }) => role === 'replacement')
  check((await listSuspects()).length === 0, 'an alarm was raised before any key was stolen')
  bed.awaited = 'the impostor to join'
  const thief = await bed.launch('impostor', victim.label, { nodeKey: victim.nodeKey, logLevel: 'silent' })
  // Detection needs several messages, and each campaign causes a few.
  await bed.waitFor('the alarm about the impostor', async () => {
    if ((await listSuspects()).includes(victim.node)) return true
    await poseAsVolunteer(thief, project)
    if ((await project.client.status()).campaigns.running.length === 0)
      await submitTask(project, NO_OPERATION, { f: 0 })
    return false
  })
  check((await listSuspects()).length === 1, 'a genuine volunteer was taken for an impostor')
  check((await listExcluded(project)).includes(victim.node), 'the impostor was noticed, but not quarantined')
  return `a day later a thief used the key of ${victim.name}; ${project.name} noticed its behavior and quarantined it`
}

/** Keeps the thief's agent working. It halts whenever a witness tells it of the victim's audit log, and the thief overrides that. */
async function poseAsVolunteer(thief: Machine, project: Machine): Promise<void> {
  const { audit, consents } = await thief.client.status()
  try {
    if (audit.state === 'held') await thief.client.acceptAudit({ reason: 'a simulated theft' })
    else if (consents.live.length === 0) await invite(project, [thief])
  } catch (error) {
    if (!errorCode(error)?.startsWith('audit/')) throw error
  }
}
