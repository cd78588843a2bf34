import { existsSync, mkdirSync, mkdtempSync, renameSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { utf8 } from '@askee/core'
import { backupSealing, findAppointment, folderPlace } from '@askee/recovery'
import { afterAll, expect, it, vi } from 'vitest'
import { type Opened, openBase } from '../src/areas/base.ts'
import { openTenure } from '../src/areas/tenure.ts'
import { systemEnvironment } from '../src/environment.ts'
import { DEFAULT_INIT } from '../src/index.ts'
import { agentPaths } from '../src/paths.ts'
import { keptFile, newPlace, noBackups } from '../src/recovery/kept.ts'
import { RECOVERY_KEY } from '../src/recovery/key.ts'
import { tenureFile } from '../src/recovery/tenure-file.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-tenure-'))
const opened: Opened[] = []
afterAll(async () => {
  for (const part of opened.reverse()) await part.close()
  rmSync(folder, { recursive: true, force: true })
})

const LEASE = 2000
const [place, second] = [join(folder, 'place'), join(folder, 'second')]
const appointment = { id: 'first', at: 1, lease: LEASE, places: [place] }

/** The tenure of a data directory, as an agent has it that starts there. */
async function tenureOf(name: string) {
  const dataDirectory = join(folder, name)
  const init = { ...DEFAULT_INIT, dataDirectory, logLevel: 'silent' as const }
  const base = await openBase(systemEnvironment, init, agentPaths(dataDirectory), opened)
  const file = keptFile(base)
  const since = base.clock.now()
  if (file.read() === undefined)
    file.write({ ...noBackups(base.random, since), places: [newPlace(place, since)] })
  const end = vi.fn()
  const tenure = openTenure(base, end)
  opened.push(tenure)
  const sign = (): number => tenure.identity.sign(utf8('anything')).byteLength
  const key = await base.secrets.keyStore.identity(RECOVERY_KEY)
  const found = (at = place) => findAppointment([folderPlace(at, key.id)], backupSealing(key, base.random))
  // As beside backups, which are there before a standby is appointed.
  for (const at of [place, second]) mkdirSync(join(at, `askee-${key.id}`), { recursive: true })
  /** What it renewed is of no use after a restart of the system. */
  const restart = () => tenureFile(base).write({ appointment, renewed: null, isOver: false })
  return { tenure, sign, end, found, restart, folder: folderPlace(place, key.id) }
}

/** A word of before the agent waits is of another time. */
const unsure = (name: string) => expect.poll(() => existsSync(join(folder, name, 'unsure'))).toBe(true)

it('REC-1 signs nothing more when it lost the places that its standby watches, and goes on when nobody took over', async () => {
  const first = await tenureOf('agent')
  await first.tenure.begin()
  expect(await first.found()).toBeUndefined()
  await first.tenure.appoint(appointment)
  await expect.poll(() => first.found()).toEqual(appointment)
  await new Promise((resolve) => setTimeout(resolve, 1.1 * LEASE))
  expect(first.sign()).toBe(64)

  // A short stop changes nothing: the next agent goes on from there.
  await first.tenure.close()
  const second = await tenureOf('agent')
  await second.tenure.begin(AbortSignal.timeout(LEASE))
  expect(second.sign()).toBe(64)

  // As when a disk is not mounted any more: the folder is there, and empty.
  renameSync(place, `${place}-gone`)
  mkdirSync(place)
  await expect.poll(() => second.end).toHaveBeenCalledOnce()
  expect(second.sign).toThrow('another machine may be this node now')
  await second.tenure.close()
  rmdirSync(place)
  renameSync(`${place}-gone`, place)
  const third = await tenureOf('agent')
  await expect(third.tenure.begin(AbortSignal.timeout(LEASE))).rejects.toThrow('aborted')
  await third.tenure.begin()
  expect(third.sign()).toBe(64)
  expect(second.sign).toThrow('another machine may be this node now')
})

it('REC-1 does not depend on places any more when its standby was dismissed', async () => {
  const { tenure, found, sign } = await tenureOf('other')
  await tenure.appoint({ ...appointment, places: [second] })
  await expect.poll(() => found(second)).toBeDefined()
  await tenure.dismiss()
  expect(await found(second)).toBeUndefined()
  rmSync(second, { recursive: true })
  await new Promise((resolve) => setTimeout(resolve, 1.1 * LEASE))
  expect(sign()).toBe(64)
})

it('REC-1 takes the word that no standby runs for the present wait alone, and tells the places when they are back', async () => {
  const first = await tenureOf('alone')
  await first.tenure.appoint(appointment)
  await expect.poll(() => first.found()).toEqual(appointment)
  await first.tenure.close()
  first.restart()
  const { tenure, sign, found } = await tenureOf('alone')
  renameSync(place, `${place}-away`)
  const word = join(folder, 'alone', 'alone')
  writeFileSync(word, '')
  await expect(tenure.begin(AbortSignal.timeout(LEASE))).rejects.toThrow('aborted')
  const waiting = tenure.begin()
  await unsure('alone')
  writeFileSync(word, '')
  await waiting
  expect(sign()).toBe(64)
  renameSync(`${place}-away`, place)
  await expect.poll(() => found()).toBeUndefined()
})

it('REC-1 does not take back by an earlier dismissal, which a place hears late, that another standby was dismissed', async () => {
  const first = await tenureOf('changed')
  await first.tenure.appoint(appointment)
  await expect.poll(() => first.found()).toEqual(appointment)
  await first.tenure.close()
  first.restart()
  const { tenure, found } = await tenureOf('changed')
  renameSync(place, `${place}-away`)
  const beginning = tenure.begin()
  await unsure('changed')
  writeFileSync(join(folder, 'changed', 'alone'), '')
  await beginning
  // It tried to tell the place, which is away.
  await new Promise((resolve) => setTimeout(resolve, LEASE / 4))
  renameSync(`${place}-away`, place)
  await tenure.appoint({ ...appointment, id: 'second', at: 2 })
  await expect.poll(() => found()).toBeDefined()
  await tenure.dismiss()
  // So often the place is tried again.
  await new Promise((resolve) => setTimeout(resolve, 1.5 * LEASE))
  expect(await found()).toBeUndefined()
})

it.each(['backups-standby', 'backups', 'standby'])(
  'REC-1 goes on with damaged files (%s) and no place when a person says that no standby runs, and not before',
  async (name) => {
    const first = await tenureOf(name)
    await first.tenure.appoint(appointment)
    await expect.poll(() => first.found()).toEqual(appointment)
    await first.tenure.close()
    renameSync(place, `${place}-away`)
    for (const file of name.split('-'))
      writeFileSync(join(folder, name, 'remembered', `${file}.sealed`), 'damaged')

    const { tenure, sign } = await tenureOf(name)
    await expect(tenure.begin(AbortSignal.timeout(LEASE / 4))).rejects.toThrow('aborted')
    const beginning = tenure.begin()
    await unsure(name)
    // askee recovery dismiss --alone
    writeFileSync(join(folder, name, 'alone'), '')
    await beginning
    expect(sign()).toBe(64)
    expect(existsSync(join(folder, name, 'alone'))).toBe(false)
    await tenure.close()
    // Said once: the next start does not ask again.
    const next = await tenureOf(name)
    await next.tenure.begin(AbortSignal.timeout(LEASE))
    // The place is named again, and still knows the appointment: no standby may follow that.
    rmSync(place, { recursive: true })
    renameSync(`${place}-away`, place)
    await next.tenure.clear(next.folder)
    expect(await next.found()).toBeUndefined()
  },
)
