import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom, systemTimers } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterAll, expect, it } from 'vitest'
import {
  acquireLease,
  createBackupCipher,
  findAppointment,
  openFolderTarget,
  writeLeaseRecord,
  writeStandbyDismissal,
} from '../src/index.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-contest-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const key = createIdentity(systemRandom)
const sealing = createBackupCipher(key, systemRandom)
const target = openFolderTarget(folder, key.id)
mkdirSync(join(folder, `askee-${key.id}`))
const appointment = { id: 'first', at: 1, lease: 60_000, places: [folder] }
const lost = { id: 'lost', since: 1 }
const standby = { id: 'standby', since: 2 }

const resumeFormerPrimary = () =>
  acquireLease(
    {
      appointment,
      places: [target],
      sealing,
      awake: () => performance.now(),
      timers: systemTimers,
      signal: AbortSignal.timeout(60_000),
    },
    lost,
  )

it('REC-1 a former primary cannot regain the lease once its standby appointment was dismissed or replaced', async () => {
  await writeLeaseRecord(target, sealing, { appointment, at: 0, machine: lost, isNode: true })
  await writeStandbyDismissal(target, sealing, 'first')
  await expect(resumeFormerPrimary()).rejects.toMatchObject({ code: 'recovery/dismissed' })

  await writeLeaseRecord(target, sealing, { appointment, at: 0, machine: standby, isNode: true })
  await expect(resumeFormerPrimary()).rejects.toMatchObject({ code: 'recovery/elsewhere' })

  const second = { ...appointment, id: 'second' }
  await writeLeaseRecord(target, sealing, { appointment: second, at: 0, machine: standby, isNode: true })
  await writeStandbyDismissal(target, sealing, 'none')
  await expect(resumeFormerPrimary()).rejects.toMatchObject({ code: 'recovery/elsewhere' })
  // The successor's own standby claims the lease.
  await writeLeaseRecord(target, sealing, {
    appointment: second,
    at: 0,
    machine: { id: 'third', since: 3 },
    isNode: false,
  })
  await expect(resumeFormerPrimary()).rejects.toMatchObject({ code: 'recovery/replaced' })
})

it('REC-1 uses the newest appointment when one target still holds an older one', async () => {
  const targets = ['a', 'b', 'away'].map((name) => {
    mkdirSync(join(folder, name, `askee-${key.id}`), { recursive: true })
    return openFolderTarget(join(folder, name), key.id)
  })
  const names = targets.map(({ name }) => name)
  const [old, dismissed, newest] = [1, 2, 3].map((at) => ({ id: `${at}`, at, lease: 60_000, places: names }))
  const appoint = async (appointment: typeof old, ...at: number[]) => {
    for (const i of at) {
      await writeLeaseRecord(targets[i]!, sealing, {
        appointment: appointment!,
        at: i,
        machine: lost,
        isNode: true,
      })
    }
  }
  await appoint(old, 0, 1, 2)
  await appoint(dismissed, 0, 1)
  await writeStandbyDismissal(targets[0]!, sealing, '1')
  await appoint(newest, 0, 1)
  await writeStandbyDismissal(targets[0]!, sealing, '2')
  // The order of the targets does not matter.
  expect(await findAppointment(targets, sealing)).toEqual(newest)
  expect(await findAppointment(targets.toReversed(), sealing)).toEqual(newest)

  // A dismissal on one target applies to all.
  await appoint(newest, 2)
  await writeStandbyDismissal(targets[1]!, sealing, '3')
  expect(await findAppointment(targets, sealing)).toBeUndefined()
})
