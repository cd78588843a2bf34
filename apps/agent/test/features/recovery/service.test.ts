import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AuditEvent, type Clock, systemRandom, systemTimers, type Timers } from '@askee/core'
import { createMemoryMeshNetwork, overrideMethods } from '@askee/core/testing'
import type { Closable } from '@askee/data-directory'
import { agentPaths } from '@askee/data-directory'
import { createIdentity } from '@askee/keys'
import { createBackupHost } from '@askee/recovery'
import { afterAll, expect, it } from 'vitest'
import {
  initialBackupState,
  initialTargetState,
  MAX_BACKUP_TARGETS,
  openBackupStateFile,
} from '../../../../../packages/recovery/src/node/backup-state.ts'
import { openLeaderLease } from '../../../../../packages/recovery/src/node/leader-lease.ts'
import { openBackupService } from '../../../../../packages/recovery/src/node/service.ts'
import { DEFAULT_AGENT_INIT } from '../../../src/index.ts'
import { openAgentContext } from '../../../src/runtime/context.ts'
import { systemEnvironment } from '../../../src/runtime/environment.ts'
import { openStores } from '../../../src/runtime/stores.ts'

const DAY = 86_400_000
const folder = mkdtempSync(join(tmpdir(), 'askee-places-'))
const opened: Closable[] = []
afterAll(async () => {
  for (const part of opened.reverse()) await part.close()
  rmSync(folder, { recursive: true, force: true })
})

const network = createMemoryMeshNetwork()
let now = 1000 * DAY
const clock: Clock = { now: () => now, monotonic: () => now }

/** A backup service whose periodic check runs on demand. It starts with `targets` in its list. */
async function openBackups(name: string, targets: readonly string[] = []) {
  let runCheck = (): void => {}
  const timers: Timers = {
    ...systemTimers,
    every(_period, callback) {
      runCheck = callback
      return () => {}
    },
  }
  const dataDirectory = join(folder, name)
  const init = { ...DEFAULT_AGENT_INIT, dataDirectory, logLevel: 'silent' as const }
  const environment = { ...systemEnvironment, clock, timers }
  const base = await openAgentContext(environment, init, agentPaths(dataDirectory), opened)
  if (targets.length > 0) {
    const places = targets.map((target) => initialTargetState(target, now))
    openBackupStateFile(base).write({ ...initialBackupState(systemRandom, now), places })
  }
  const records = await openStores(base)
  const failures: AuditEvent[] = []
  const audit = overrideMethods(records.audit, {
    append(event) {
      if (event.outcome === 'failed') failures.push(event)
      return records.audit.append(event)
    },
  })
  const mesh = network.node(base.secrets.node.id, { topics: new Map() })
  await mesh.start()
  const requester = { needs: () => ({ blocks: [], results: [] }), list: () => [] }
  const backups = openBackupService(
    base,
    { ...records, audit },
    requester,
    mesh,
    openLeaderLease(base, () => {}),
    () => {},
  )
  return {
    node: mesh.self,
    backups,
    failures,
    times: () => backups.view().places.map(({ last }) => last?.at),
    async checkAfter(span: number) {
      now += span
      runCheck()
      // Operations are queued, so this one resolves after the check.
      await expect(backups.forget('/none')).rejects.toMatchObject({ code: 'recovery/unknown-place' })
    },
  }
}

it('REC-1 counts a folder and a symbolic link to it as one backup target', async () => {
  const { backups } = await openBackups('with-link')
  const [disk, link] = [join(folder, 'disk'), join(folder, 'link')]
  mkdirSync(disk)
  symlinkSync(disk, link, 'junction')
  await backups.use(disk)
  await backups.use(link)
  expect(backups.view().places).toMatchObject([{ place: disk }])
  await backups.forget(link)
  expect(backups.view().places).toEqual([])
})

it('REC-1 accepts a listed target again when the list is full, but no new one', async () => {
  const [listed, extra] = [join(folder, 'listed'), join(folder, 'extra')]
  for (const disk of [listed, extra]) mkdirSync(disk)
  const others = Array.from({ length: MAX_BACKUP_TARGETS - 1 }, (_, i) => join(folder, `other-${i}`))
  const { backups, times } = await openBackups('with-full-list', [listed, ...others])
  await expect(backups.use(extra)).rejects.toThrow('there are 16 places already')
  await backups.use(listed)
  expect(backups.view().places.map(({ place }) => place)).toEqual([...others, listed])
  expect(times().at(-1)).toBe(now)
})

it('REC-1 REC-2 backs up to all targets at the same time, skipping one whose disk is unmounted', async () => {
  const { backups, failures, times, checkAfter } = await openBackups('with-disks')
  const [first, second] = [join(folder, 'first'), join(folder, 'second')]
  await expect(backups.use(first)).rejects.toMatchObject({ code: 'recovery/place' })
  expect(backups.view().places).toEqual([])
  for (const disk of [first, second]) {
    mkdirSync(disk)
    await backups.use(disk)
    now += DAY / 24
  }
  expect(times()).toEqual([now - DAY / 12, now - DAY / 24])
  await backups.start()
  // Only the first target is due.
  await checkAfter((DAY / 48) * 45)
  expect(times()).toEqual([now, now])
  const restored = { problem: null, drill: { problem: null } }
  expect(backups.view()).toMatchObject({ places: [restored, restored], alarms: [] })

  // Its mount point remains as an empty folder on the disk that is backed up.
  rmSync(second, { recursive: true })
  mkdirSync(second)
  const before = now
  await checkAfter(8 * DAY)
  await checkAfter(DAY)
  expect(times()).toEqual([now, before])
  expect(readdirSync(second)).toEqual([])
  const question = expect.stringContaining('Is the disk mounted?')
  expect(backups.view()).toMatchObject({
    places: [restored, { problem: question, drill: { problem: null } }],
    alarms: [question],
  })
  expect(failures).toMatchObject([{ content: { place: second, problem: question } }])

  await backups.use(second)
  expect(backups.view()).toMatchObject({ places: [restored, { problem: null }], alarms: [] })
  await backups.stop()
})

it('REC-1 resumes the first backup to a target after that backup failed', async () => {
  const { node, backups, failures, times, checkAfter } = await openBackups('with-a-peer')
  const holder = network.node(createIdentity(systemRandom).id, { topics: new Map() })
  await holder.start()
  const keeper = createBackupHost({ mesh: holder, folder: join(folder, 'kept') })
  await keeper.start(new Map([[node, 5000]]))
  await backups.start()
  const full = expect.stringContaining('has no more room')
  const [address = ''] = holder.addresses()
  await expect(backups.use(address)).rejects.toMatchObject({ message: full })
  const storedBytes = keeper.list()[0]?.bytes
  await keeper.allow(node, 1e9)
  // The next attempt is in an hour.
  await checkAfter(DAY / 48)
  expect(backups.view()).toMatchObject({
    places: [{ place: address, last: null, problem: full }],
    alarms: [],
  })
  expect([failures.length, keeper.list()[0]?.bytes]).toEqual([1, storedBytes])
  await backups.backUp()
  expect(times()).toEqual([now])
  await backups.stop()
})

it('REC-2 raises an alarm when the list of targets is damaged, until a target is added', async () => {
  const { remembered } = agentPaths(join(folder, 'forgetful'))
  mkdirSync(remembered, { recursive: true, mode: 0o700 })
  writeFileSync(join(remembered, 'backups.sealed'), 'no sealed file')
  const { backups } = await openBackups('forgetful')
  expect(backups.view().alarms).toEqual([expect.stringContaining('name the places again')])
  const disk = join(folder, 'disk-again')
  mkdirSync(disk)
  await backups.use(disk)
  expect(backups.view().alarms).toEqual([])
})
