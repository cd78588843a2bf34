/** A copied computer, the answers to its alarms, and the invariant that nothing else raises one. */
import assert from 'node:assert/strict'
import type { AlarmView, ControlClient } from '@askee/client'
import { waitForCondition } from '../../../fixtures/mesh.ts'
import { type Model, type Name, PROJECTS, type VolunteerName } from './model.ts'
import type { World } from './world.ts'

/** The alarms that the owner of a copied computer and its project must get. */
function listRequiredAlarms(owner: VolunteerName): [Name, string][] {
  return [
    [owner, 'own-identity'],
    ['lab', 'partner-identity'],
  ]
}

/** Reads the alarms from the status, which heads the window and `askee status`. */
async function readAlarms(world: World, name: Name): Promise<AlarmView[]> {
  return (await world.client(name).status(undefined, 0)).alarms ?? []
}

async function listMissingAlarms(world: World, owner: VolunteerName): Promise<string[]> {
  const missing: string[] = []
  for (const [name, kind] of listRequiredAlarms(owner)) {
    const alarms = await readAlarms(world, name)
    if (!alarms.some((alarm) => alarm.kind === kind && alarm.node === world.node(owner)))
      missing.push(`${name} lacks the alarm ${kind} about ${owner}`)
  }
  return missing
}

/** A thief runs a copy of the owner's disk beside the original, and leaves once the alarms are raised. */
export async function copyComputer(world: World, owner: VolunteerName): Promise<void> {
  await world.copyDisk(owner)
  await outdateCopy(world, owner)
  const thief = await world.startCopy()
  await waitForCondition(`the alarms about ${owner}`, async () => {
    // Agents compare their logs with their witnesses only now and then.
    await thief.client.verifyAudit()
    await overrideAlarms(thief.client)
    await world.client(owner).verifyAudit()
    return (await listMissingAlarms(world, owner)).length === 0
  })
  await thief.kill()
}

/** Adds entries to the owner's audit log, and waits until the lab has cosigned them. */
async function outdateCopy(world: World, owner: VolunteerName): Promise<void> {
  const client = world.client(owner)
  const { id } = await world.findConsent(owner, 'lab', 'granted')
  await client.suspend(id, 'a short break')
  await client.resume(id)
  const { entries } = (await client.status(undefined, 0)).audit
  await waitForCondition('the lab’s signature', async () => {
    const { cosigned } = await client.verifyAudit()
    return cosigned !== null && cosigned.size >= entries && cosigned.by.includes(world.node('lab'))
  })
}

async function overrideAlarms(thief: ControlClient): Promise<void> {
  // An outdated copy stops itself. Overriding that once is enough to begin a rival log.
  const alarm = (await thief.alarms()).find(({ kind }) => kind === 'audit')
  if (alarm !== undefined) await thief.answerAlarm(alarm.id, { answer: 'false' })
}

/** The copy has stopped for good, so its owner and then the projects dismiss their alarms with the command. */
export async function dismissAlarms(world: World, owner: VolunteerName): Promise<void> {
  for (const name of [owner, ...PROJECTS]) {
    const data = ['--data', world.dataOf(name)]
    const alarms: AlarmView[] = JSON.parse(await world.askee('alarms', '--json', ...data))
    assert(name === 'server' || alarms.length > 0, `askee alarms lists nothing for ${name}`)
    for (const { id } of alarms) await world.askee('alarms', 'false', id, ...data)
  }
  await world.resumeConsents(owner)
}

/** Only a copy raises alarms. They stay open until they are answered, and do not return. */
export async function checkAlarms(model: Model, world: World): Promise<string[]> {
  const copied = model.volunteers.find(({ copy }) => copy !== 'none')
  const deciders: readonly (Name | undefined)[] = [copied?.name, ...PROJECTS]
  const found = copied?.copy === 'alarmed' ? await listMissingAlarms(world, copied.name) : []
  for (const name of world.names)
    for (const { kind, node, details } of await readAlarms(world, name)) {
      // Other volunteers may be witnesses of the copied computer, and never answer.
      const isOpen = copied?.copy === 'alarmed' || !deciders.includes(name)
      if (node !== world.copiedNode || !isOpen)
        found.push(`${name} has the alarm ${kind} about ${world.nameOf(node) ?? node}: ${details.join(' ')}`)
    }
  return found
}
