import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { silentLogger } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { check, type Machine, type Participants, type Testbed } from '../testbed.ts'
import { listExcluded } from './trust.ts'

const TELEMETRY_MINUTES = 120
const FLOOD = { minutes: 25, perMinute: 100 }

/** Two sites have ordinary visitors. One ends in a flood of guessed passwords. */
function generateTelemetry(now: number): string {
  const lines: string[] = []
  for (let ago = TELEMETRY_MINUTES; ago > 0; ago--) {
    const add = (source: string, type: string, count: number): void => {
      for (let i = 0; i < count; i++)
        lines.push(
          `${JSON.stringify({ source, type, timestamp: Math.round(now - (ago - i / count) * MINUTE) })}\n`,
        )
    }
    for (const source of ['calm', 'attacked']) add(source, 'page_view', 3)
    if (ago <= FLOOD.minutes) add('attacked', 'login_failed', FLOOD.perMinute)
  }
  return lines.join('')
}

/** Returns two honest volunteers that outlive the fragments step. */
function findSurvivors({ volunteers, liar }: Participants): [Machine, Machine] {
  return volunteers.filter((one) => one !== liar && one.isAlive()).slice(0, 2) as [Machine, Machine]
}

export async function showSentinel(
  bed: Testbed,
  participants: Participants,
  directory: string,
): Promise<string> {
  const { project, follower } = participants
  const [calm, attacked] = findSurvivors(participants)
  const folder = join(directory, 'telemetry')
  await mkdir(folder)
  await writeFile(join(folder, 'sites.jsonl'), generateTelemetry(Date.now()))
  const sources = Object.entries({ attacked, calm }).map(([source, { node }]) => ({ source, node }))
  await project.client.attachTelemetry({ folder, sources })
  await bed.waitFor('the demotion', async () => (await listExcluded(project)).includes(attacked.node))
  check(!(await listExcluded(project)).includes(calm.node), 'a volunteer with ordinary telemetry was demoted')
  check(!(await listExcluded(follower)).includes(attacked.node), 'the demotion was published')
  bed.facts = { volunteer: attacked.label, minutes: FLOOD.minutes }
  return `the owner of ${project.name} turned on telemetry for two sites; the one on ${attacked.name} logged ${FLOOD.minutes} minutes of failed logins, and only that computer was demoted`
}

export async function showFleetAlert(
  bed: Testbed,
  participants: Participants,
  folder: string,
): Promise<string> {
  bed.awaited = 'the fleet to start'
  const fleet = await import('@askee/agent/fleet')
  const operator = { directory: join(folder, 'fleet'), deviceKey: { provider: 'software' } } as const
  await fleet.initFleet({ ...operator, name: 'Simulated lab', at: '127.0.0.1:1' })
  const server = await fleet.serveFleet({ ...operator, host: '127.0.0.1', port: 0 }, silentLogger)
  const members = findSurvivors(participants)
  const volunteers = bed.machines.filter((one) => one.role !== 'project' && one.isAlive())
  const alert = async (action: 'enter' | 'leave', expected: readonly Machine[]): Promise<void> => {
    await fleet.publishAlert(operator, { action, reason: 'a simulated theft' })
    // Otherwise the machines would ask within a minute.
    await Promise.all(members.map(({ client }) => client.syncFleet()))
    await bed.waitFor(`only the fleet's computers to ${action} paranoid mode`, async () => {
      const modes = await Promise.all(volunteers.map(({ client }) => client.mode()))
      return volunteers.every((machine, i) => (modes[i]?.mode === 'paranoid') === expected.includes(machine))
    })
  }
  try {
    fleet.changeFleetAddress(operator.directory, `127.0.0.1:${server.port}`)
    const code = fleet.createJoinCode(operator.directory, members.length, 1)
    for (const { client } of members) await client.joinFleet(code)
    await alert('enter', members)
    await alert('leave', [])
    await Promise.all(members.map(({ client }) => client.leaveFleet()))
  } finally {
    await server.close()
  }
  return `${members.length} volunteers joined a fleet, and fetched its signed alerts with askee fleet sync; one put only them into paranoid mode, and a second ended it`
}

export async function showAuditLog(bed: Testbed, { liar }: Participants): Promise<string> {
  bed.awaited = 'the audit log to be verified'
  check((await liar.client.verifyAudit()).found === 0, 'an untouched audit log failed its verification')
  await liar.send({ type: 'alter-audit-log' })
  const { verdict, findings, entries } = await liar.client.verifyAudit()
  const finding = findings.find(({ code }) => code === 'audit/entry-changed')
  check(verdict === 'changed' && finding, 'a changed audit log passed its verification')
  bed.facts = { entry: finding.from, entries }
  return `one of the ${entries} entries in the audit log of ${liar.name} was rewritten; verification named entry ${finding.from}`
}
