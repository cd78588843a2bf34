import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'
import {
  AgentMeshFixture,
  grantTestConsent,
  type RunningAgent,
  submitPrimesCampaign,
  waitForCondition,
} from '../../fixtures/mesh.ts'

const DEADLINE_MS = 1_200_000

const mesh = new AgentMeshFixture()
afterAll(() => mesh.stop())

const inMesh = (name: string): string => join(mesh.directory, name)
const recovery = async (...args: string[]) =>
  JSON.parse((await askee(['recovery', ...args, '--json'])).stdout)

describe('askee recovery', () => {
  let lost: RunningAgent
  let worker: RunningAgent
  let address: string
  const disk = inMesh('disk')
  const own = ['--data', inMesh('lost')]

  beforeAll(async () => {
    lost = await mesh.start('lost')
    worker = await mesh.startGated('worker', lost.addresses)
    address = worker.addresses[0] as string
    await grantTestConsent(worker, lost)
    await grantTestConsent(lost, worker)
    mkdirSync(disk)
  }, DEADLINE_MS)

  it(
    'REC-2 raises an alarm if a test restore of a backup fails',
    async () => {
      await recovery('use', disk, ...own)
      const good = { problem: null, drill: { at: expect.any(Number), problem: null } }
      expect(await recovery('drill', ...own)).toMatchObject({
        places: [{ place: disk, ...good }],
        alarms: [],
      })

      const pieces = readdirSync(disk, { recursive: true, encoding: 'utf8' }).filter((file) =>
        /\w{64}$/.test(file),
      )
      const piece = join(disk, pieces[0] as string)
      const bytes = readFileSync(piece)
      bytes[100]! ^= 1
      writeFileSync(piece, bytes)
      expect((await recovery('drill', ...own)).alarms).toEqual([expect.stringContaining(disk)])
      expect((await askee(['status', ...own])).stdout).toMatch(
        /^ALARM .*backups.*(\n {10}.*)*lost or changed 1 of the pieces/m,
      )
      const { entries } = await lost.client.auditLog({ limit: 1000 })
      expect(entries.filter(({ action }) => action === 'recovery.drilled')).toMatchObject([
        { outcome: 'done', content: { place: disk, damaged: 0 } },
        { outcome: 'failed', content: { place: disk, damaged: 1 } },
      ])

      const refused = await recovery('use', address, ...own)
      expect(refused.error.message).toContain(`askee recovery keep-for ${lost.node}`)
      await recovery('keep-for', lost.node, '--storage-gb', '1', '--data', inMesh('worker'))
      await recovery('use', address, ...own)
      // The corrupt backup was uploaded again.
      const both = [disk, address].map((place) => ({ place, ...good }))
      expect(await recovery('drill', ...own)).toMatchObject({ places: both, alarms: [] })
    },
    DEADLINE_MS,
  )

  it(
    'REC-1 CMP-2 a requester restored from a backup finishes its campaign, and the original stops if it is started again',
    async () => {
      const { key } = await recovery('key', ...own)
      writeFileSync(inMesh('paper'), `${key}\n`)
      const openGate = mesh.closeGate()
      const id = await submitPrimesCampaign(lost)
      const accepted = async (agent: RunningAgent) =>
        (await agent.client.campaign(id)).tasks.filter(({ state }) => state === 'accepted')
      await waitForCondition('some tasks accepted', async () => (await accepted(lost)).length >= 2)
      const before = await accepted(lost)
      expect((await recovery('backup', ...own)).places).toMatchObject([{ problem: null }, { problem: null }])
      openGate()
      await waitForCondition('more accepted', async () => (await accepted(lost)).length > before.length + 1)
      const restore = ['restore', address, '--key-file', inMesh('paper'), '--data', inMesh('new')]
      expect((await recovery(...restore)).error.code).toBe('recovery/alive')
      await lost.kill()
      // The old disk turns up later.
      renameSync(inMesh('lost'), inMesh('found'))
      rmSync(disk, { recursive: true })

      expect(await recovery(...restore)).toMatchObject({
        node: lost.node,
        suspended: [expect.any(String)],
        problems: [],
      })
      expect((await recovery(...restore)).error.code).toBe('agent/restore-occupied')
      const back = await mesh.start('new', worker.addresses)
      expect(back.node).toBe(lost.node)
      const { tasks, state, credit } = await back.client.wait(id)
      expect(state).toBe('finished')
      const count = tasks.reduce((sum, { result }) => sum + Number(atob(result!.output)), 0)
      expect(count).toBe(5_761_455)
      for (const { index, result } of before) expect(tasks[index]?.result).toEqual(result)
      // Each result is accepted and credited only once.
      const agreed = tasks.reduce((sum, { result }) => sum + BigInt(result!.fuel), 0n)
      expect(BigInt(credit[worker.node]!)).toBe(agreed)
      const [consent] = await back.client.consents()
      expect(consent).toMatchObject({ phase: 'suspended' })
      const { stdout } = await askee(['status', '--data', inMesh('new')])
      expect(stdout).toContain(`askee consent resume --data ${inMesh('new')} ${consent!.id.slice(0, 8)}`)
      // Witnesses of the old, longer log were notified of the new one, so nothing is suspended and no approval is
      // needed.
      await waitForCondition(
        'witnesses of the new log',
        async () => (await back.client.status()).audit.state === 'good',
      )
      expect((await back.client.status()).audit.alarms).toEqual([])
      // The new machine backs up automatically and reports the missing disk.
      await waitForCondition('backed up again', async () => {
        const { places } = await back.client.recovery()
        return places.some(({ place, last }) => place === address && last !== null)
      })
      expect((await back.client.recovery()).places).toContainEqual(
        expect.objectContaining({ place: disk, last: null, problem: expect.stringContaining(disk) }),
      )

      const old = await mesh.start('found', worker.addresses)
      await waitForCondition(
        'it ends by itself',
        async () => !(await old.client.status().then(Boolean, () => false)),
      )
      await expect(mesh.start('found')).rejects.toThrow('agent/superseded')
    },
    DEADLINE_MS,
  )
})
