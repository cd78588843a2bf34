import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { afterEach, describe, expect, it } from 'vitest'
import { signCheckpoint } from '../src/index.ts'
import { TestLogFolder } from './support/logs.ts'
import { TestNetwork } from './support/network.ts'

let logs = new TestLogFolder()
let network = new TestNetwork()
afterEach(async () => {
  await network.stop()
  await logs.close()
  logs = new TestLogFolder()
  network = new TestNetwork()
})

async function node() {
  const identity = createIdentity(systemRandom)
  const mesh = await network.node(identity)
  const fixture = await logs.open('audit', network.time)
  const reopen = () => network.logServices(fixture, { identity, mesh })
  const own = await reopen()
  const note = (size: number, log = own.name()) =>
    signCheckpoint(identity, { log, size, root: new Uint8Array(32).fill(1), extensions: [] })
  const rows = () => fixture.database.prepare('SELECT code FROM audit_alarms').pluck().all()
  const alarmEvents = () =>
    Array.from({ length: fixture.log.size() }, (_, i) => fixture.log.read(i).entry.action).filter(
      (action) => action === 'audit.alarm',
    )
  return { own, fixture, note, rows, alarmEvents, reopen }
}

const witness = createIdentity(systemRandom).id
/** Waits until pending events are in the log. */
const written = () => network.time.advance(0)

describe('a rollback alarm', () => {
  it('STO-1 AUD-1 takes effect while the disk is read-only, and is stored once the disk recovers', async () => {
    const { own, fixture, note, rows, alarmEvents, reopen } = await node()
    fixture.database.pragma('query_only = 1')
    const raised: string[] = []
    own.standing.onAlarm(({ code }) => raised.push(code))
    expect(own.standing.judge(note(7), witness)).toBe(false)
    await written()
    own.standing.settle()
    await written()
    expect([raised, rows(), alarmEvents()]).toEqual([['audit/rolled-back'], [], []])
    expect(() => own.standing.assertGood()).toThrow(expect.objectContaining({ code: 'audit/rolled-back' }))
    expect(() => own.checkpointing.sign()).toThrow(expect.objectContaining({ code: 'audit/rolled-back' }))

    fixture.database.pragma('query_only = 0')
    own.standing.settle()
    await written()
    own.standing.settle()
    await written()
    expect([rows(), alarmEvents()]).toEqual([['audit/rolled-back'], ['audit.alarm']])
    // The same note raises no second alarm.
    own.standing.judge(note(7), witness)
    expect(raised).toHaveLength(1)
    expect((await reopen()).standing.alarms()).toEqual(own.standing.alarms())
  })

  it('AUD-1 is written to disk by a periodic retry if its first write failed', async () => {
    const { own, fixture, note, rows } = await node()
    fixture.database.pragma('query_only = 1')
    own.standing.judge(note(7), witness)
    fixture.database.pragma('query_only = 0')
    await own.checkpointing.start()
    await network.time.until(() => rows().length > 0)
    await own.checkpointing.stop()
    expect(own.standing.isHeld()).toBe(true)
  })

  it('STO-1 takes effect even if stored alarms cannot be read', async () => {
    const { fixture, note, reopen } = await node()
    const own = await reopen()
    fixture.database.exec('ALTER TABLE audit_alarms RENAME TO away')
    expect(own.standing.judge(note(7), witness)).toBe(false)
    fixture.database.exec('ALTER TABLE away RENAME TO audit_alarms')
    expect(own.standing.alarms()).toMatchObject([{ code: 'audit/rolled-back', witness }])
    own.standing.settle()
    expect((await reopen()).standing.alarms()).toHaveLength(1)
  })

  it('AUD-1 is logged exactly once at startup if a crash prevented logging it', async () => {
    const { own, fixture, alarmEvents, reopen } = await node()
    fixture.database
      .prepare('INSERT INTO audit_alarms (log, code, witness, text, note, at) VALUES (?, ?, ?, ?, NULL, 1)')
      .run(own.name(), 'audit/convicted', witness, 'a proof')
    for (let i = 0; i < 2; i++) {
      const again = await reopen()
      again.standing.checkOwn()
      await written()
      expect(again.standing.alarms()).toMatchObject([{ code: 'audit/convicted', witness, text: 'a proof' }])
      expect(alarmEvents()).toHaveLength(1)
    }
  })

  it('AUD-1 is raised once per lost log, until the owner accepts the current state and so clears them all', async () => {
    const { own, note } = await node()
    const others = ['ab', 'cd', 'ef'].map((hex) => note(3, hex.repeat(16)))
    for (let i = 0; i < 2; i++) for (const other of others) own.standing.judge(other, witness)
    expect(own.standing.alarms()).toHaveLength(3)
    await own.standing.accept('the disk was lost')
    expect(others.map((other) => own.standing.judge(other, witness))).toEqual([true, true, true])
  })
})
