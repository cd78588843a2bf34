import { existsSync, mkdirSync, mkdtempSync, renameSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os, { tmpdir } from 'node:os'
import { join } from 'node:path'
import { utf8 } from '@askee/core'
import type { Closable } from '@askee/data-directory'
import { agentPaths, RECOVERY_KEY_SECRET_NAME } from '@askee/data-directory'
import { createBackupCipher, findAppointment, openFolderTarget } from '@askee/recovery'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { createStallFreeTime } from '../../../../../packages/core/test/stall-free-time.ts'
import {
  initialBackupState,
  initialTargetState,
  openBackupStateFile,
} from '../../../../../packages/recovery/src/node/backup-state.ts'
import { openLeaderLease } from '../../../../../packages/recovery/src/node/leader-lease.ts'
import { openLeaseFile } from '../../../../../packages/recovery/src/node/lease-file.ts'
import { DEFAULT_AGENT_INIT } from '../../../src/index.ts'
import { openAgentContext } from '../../../src/runtime/context.ts'
import { systemEnvironment } from '../../../src/runtime/environment.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-tenure-'))
const opened: Closable[] = []
afterAll(async () => {
  for (const part of opened.reverse()) await part.close()
  rmSync(folder, { recursive: true, force: true })
})

// Leases are measured in uptime. They must not expire while this process stalls.
const time = createStallFreeTime()
beforeAll(() => {
  const uptime = vi.spyOn(os, 'uptime').mockImplementation(() => time.monotonic() / 1000)
  syncBuiltinESMExports()
  return () => {
    uptime.mockRestore()
    syncBuiltinESMExports()
  }
})

const LEASE = 2000
/** An already aborted signal, which makes `leaderLease.begin` fail if it would have to wait. */
const WITHOUT_WAITING = AbortSignal.abort()
const [place, second] = [join(folder, 'place'), join(folder, 'second')]
const appointment = { id: 'first', at: 1, lease: LEASE, places: [place] }

/** Opens a data directory's failover lease, as a starting agent does. */
async function openLease(name: string) {
  const dataDirectory = join(folder, name)
  const init = { ...DEFAULT_AGENT_INIT, dataDirectory, logLevel: 'silent' as const }
  const base = await openAgentContext(
    { ...systemEnvironment, timers: time },
    init,
    agentPaths(dataDirectory),
    opened,
  )
  const file = openBackupStateFile(base)
  const since = base.clock.now()
  if (file.read() === undefined)
    file.write({ ...initialBackupState(base.random, since), places: [initialTargetState(place, since)] })
  const end = vi.fn()
  const leaderLease = openLeaderLease(base, end)
  opened.push(leaderLease)
  const sign = (): number => leaderLease.identity.sign(utf8('anything')).byteLength
  const key = await base.secrets.keyStore.identity(RECOVERY_KEY_SECRET_NAME)
  const found = (at = place) =>
    findAppointment([openFolderTarget(at, key.id)], createBackupCipher(key, base.random))
  // The backup state always exists before a standby is appointed.
  for (const at of [place, second]) mkdirSync(join(at, `askee-${key.id}`), { recursive: true })
  /** Simulates a reboot, which invalidates the last lease renewal. */
  const restart = () => openLeaseFile(base).write({ appointment, renewed: null, isOver: false })
  return { leaderLease, sign, end, found, restart, folder: openFolderTarget(place, key.id) }
}

/** Resolves once the agent is waiting for the user to confirm that no standby is running. */
const untilWaiting = (name: string) => expect.poll(() => existsSync(join(folder, name, 'unsure'))).toBe(true)

it('REC-1 the primary stops signing while it cannot renew its lease at the backup targets', async () => {
  const first = await openLease('agent')
  await first.leaderLease.begin()
  expect(await first.found()).toBeUndefined()
  await first.leaderLease.appoint(appointment)
  await expect.poll(() => first.found()).toEqual(appointment)
  await time.sleep(1.1 * LEASE)
  expect(first.sign()).toBe(64)

  // After a short stop, the next agent continues the lease. That needs a boot ID, which only Linux has.
  await first.leaderLease.close()
  const second = await openLease('agent')
  await second.leaderLease.begin(process.platform === 'linux' ? WITHOUT_WAITING : undefined)
  expect(second.sign()).toBe(64)

  // As with an unmounted disk, the folder exists but is empty.
  renameSync(place, `${place}-gone`)
  mkdirSync(place)
  await expect.poll(() => second.end).toHaveBeenCalledOnce()
  expect(second.sign).toThrow('another computer may run this agent now')
  await second.leaderLease.close()
  rmdirSync(place)
  renameSync(`${place}-gone`, place)
  const third = await openLease('agent')
  await expect(third.leaderLease.begin(AbortSignal.timeout(LEASE))).rejects.toThrow('aborted')
  await third.leaderLease.begin()
  expect(third.sign()).toBe(64)
  expect(second.sign).toThrow('another computer may run this agent now')
})

it('REC-1 once its standby is dismissed, the primary keeps signing even if the backup targets are unreachable', async () => {
  const { leaderLease, found, sign } = await openLease('other')
  await leaderLease.appoint({ ...appointment, places: [second] })
  await expect.poll(() => found(second)).toBeDefined()
  await leaderLease.dismiss()
  expect(await found(second)).toBeUndefined()
  rmSync(second, { recursive: true })
  await time.sleep(1.1 * LEASE)
  expect(sign()).toBe(64)
})

it('REC-1 a starting primary ignores a leftover confirmation that no standby is running, and waits for a new one', async () => {
  const first = await openLease('alone')
  await first.leaderLease.appoint(appointment)
  await expect.poll(() => first.found()).toEqual(appointment)
  await first.leaderLease.close()
  first.restart()
  const { leaderLease, sign, found } = await openLease('alone')
  renameSync(place, `${place}-away`)
  const confirmation = join(folder, 'alone', 'alone')
  writeFileSync(confirmation, '')
  await expect(leaderLease.begin(AbortSignal.timeout(LEASE))).rejects.toThrow('aborted')
  const waiting = leaderLease.begin()
  await untilWaiting('alone')
  writeFileSync(confirmation, '')
  await waiting
  expect(sign()).toBe(64)
  renameSync(`${place}-away`, place)
  await expect.poll(() => found()).toBeUndefined()
})

it('REC-1 a delayed dismissal of a standby does not overwrite a newer dismissal', async () => {
  const first = await openLease('changed')
  await first.leaderLease.appoint(appointment)
  await expect.poll(() => first.found()).toEqual(appointment)
  await first.leaderLease.close()
  first.restart()
  const { leaderLease, found } = await openLease('changed')
  renameSync(place, `${place}-away`)
  const beginning = leaderLease.begin()
  await untilWaiting('changed')
  writeFileSync(join(folder, 'changed', 'alone'), '')
  await beginning
  // It tried to write to the target, which is offline.
  await time.sleep(LEASE / 4)
  renameSync(`${place}-away`, place)
  await leaderLease.appoint({ ...appointment, id: 'second', at: 2 })
  await expect.poll(() => found()).toBeDefined()
  await leaderLease.dismiss()
  // The retry interval.
  await time.sleep(1.5 * LEASE)
  expect(await found()).toBeUndefined()
})

it.each(['backups-standby', 'backups', 'standby'])(
  'REC-1 a primary that can read neither its failover files nor a backup target asks the user whether a standby is running (%s)',
  async (name) => {
    const first = await openLease(name)
    await first.leaderLease.appoint(appointment)
    await expect.poll(() => first.found()).toEqual(appointment)
    await first.leaderLease.close()
    renameSync(place, `${place}-away`)
    for (const file of name.split('-'))
      for (const end of ['', '.copy'])
        writeFileSync(join(folder, name, 'remembered', `${file}.sealed${end}`), 'damaged')

    const { leaderLease, sign } = await openLease(name)
    await expect(leaderLease.begin(AbortSignal.timeout(LEASE / 4))).rejects.toThrow('aborted')
    const beginning = leaderLease.begin()
    await untilWaiting(name)
    // askee recovery dismiss --alone
    writeFileSync(join(folder, name, 'alone'), '')
    await beginning
    expect(sign()).toBe(64)
    expect(existsSync(join(folder, name, 'alone'))).toBe(false)
    await leaderLease.close()
    // The confirmation is stored, so the next start does not wait.
    const next = await openLease(name)
    await next.leaderLease.begin(WITHOUT_WAITING)
    // The target is added again and still records the appointment, which no standby may follow.
    rmSync(place, { recursive: true })
    renameSync(`${place}-away`, place)
    await next.leaderLease.clear(next.folder)
    expect(await next.found()).toBeUndefined()
  },
)
