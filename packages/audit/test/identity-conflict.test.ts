import { join } from 'node:path'
import { encode, type NodeId, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { openDatabase, WITNESS_MIGRATIONS } from '@askee/store'
import { afterEach, describe, expect, it } from 'vitest'
import { describeLogStart, IdentityConflictStore } from '../src/index.ts'
import { signLogStartRecord } from '../src/own/log-start-record.ts'
import {
  START_RECORD_PROTOCOL,
  STORED_CHECKPOINTS_PROTOCOL,
  STORED_CHECKPOINTS_PROTOCOL_LIMITS,
} from '../src/witness/protocol.ts'
import { createSampleEvent, TestLogFolder } from './support/logs.ts'
import { TestNetwork } from './support/network.ts'

let logs = new TestLogFolder()
let network = new TestNetwork()
afterEach(async () => {
  await network.stop()
  await logs.close()
  logs = new TestLogFolder()
  network = new TestNetwork()
})

/** A volunteer whose project witnesses its log, and a copy of its disk from before its last entry. */
async function createScene() {
  const identity = createIdentity(systemRandom)
  const mesh = await network.node(identity)
  const project = await network.addWitness({}, [identity.id])
  const start = async (name: string) => {
    const fixture = await logs.open(name, network.time)
    const services = await network.logServices(fixture, { identity, mesh })
    const { standing, inquiry, checkpointing } = services
    const work = async (): Promise<number> => {
      await fixture.log.append(createSampleEvent(1))
      checkpointing.sign()
      return checkpointing.cosign()
    }
    const takeOver = async (reason: string): Promise<void> => {
      await inquiry.askAll()
      await standing.accept(reason)
      expect(await work()).toBe(1)
    }
    const copyTo = (copy: string) =>
      fixture.database.prepare('VACUUM INTO ?').run(join(logs.directory, `${copy}.db`))
    return { ...services, work, takeOver, copyTo, codes: () => standing.alarms().map(({ code }) => code) }
  }
  const original = await start('original')
  original.copyTo('disk')
  original.copyTo('snapshot')
  await original.work()
  return { identity, project, original, start }
}

describe('a computer whose identity was copied', () => {
  it.each(['disk', 'keys'])('BEH-7 learns when and why a copy of its %s began a log', async (copied) => {
    const { original, start } = await createScene()
    const copy = await start(copied)
    await copy.takeOver('restored')
    await original.inquiry.askAll()
    expect(original.codes()).toEqual(['audit/copied'])
    expect(original.standing.alarms()[0]?.text).toContain(describeLogStart(copy.beginnings.current()))
    expect(() => original.standing.assertGood()).toThrow(/another computer uses this identity.*stolen/)
    expect(() => original.standing.assertGood()).not.toThrow(/lost|erase/)
  })

  it('BEH-7 learns of the copy at its next checkpoint, as does the witness', async () => {
    const { identity, project, original, start } = await createScene()
    await (await start('disk')).takeOver('restored')
    expect(project.conflicts.list()).toEqual([])
    await original.work()
    expect(original.codes()).toEqual(['audit/copied'])
    expect(project.conflicts.list()).toMatchObject([{ node: identity.id, reason: 'restored', report: null }])
  })

  it('BEH-7 learns of the copy while it is idle', async () => {
    const { original, start } = await createScene()
    await original.inquiry.start()
    await network.time.until(original.inquiry.isAnswered)
    await (await start('disk')).takeOver('restored')
    await network.time.run(new Promise((resolve) => original.standing.onAlarm(resolve)))
    expect(original.codes()).toEqual(['audit/copied'])
    await original.inquiry.stop()
  })

  it('BEH-7 reports the copy to a partner that is no witness, and to the copy, which cannot withdraw the report', async () => {
    const { identity, project, original, start } = await createScene()
    const copy = await start('disk')
    await copy.takeOver('restored')
    const [partner, stranger] = [await network.addWitness({}, [identity.id]), await network.addWitness()]
    await original.reporter.start()
    await original.inquiry.askAll()
    await network.time.until(() => [project, partner].every(({ conflicts }) => conflicts.list().length > 0))
    await original.reporter.stop()
    expect(partner.conflicts.list()).toMatchObject([
      { log: original.name(), rival: copy.name(), reason: null },
    ])
    expect([stranger.conflicts.list(), partner.witness.kept(identity.id)]).toEqual([[], []])

    await copy.inquiry.askAll()
    expect(new Set(copy.codes())).toEqual(new Set(['audit/copied']))
    await copy.standing.accept('again')
    await copy.work()
    expect([copy.codes(), project.conflicts.list().length]).toEqual([[], 1])
  })

  it.each(['no start record', 'a forged one'])(
    'BEH-7 states no reason if the witness sends %s',
    async (sent) => {
      const { identity, project, original, start } = await createScene()
      const copy = await start('disk')
      await copy.takeOver('restored')
      const forger = createIdentity(systemRandom)
      const witness = await network.node(forger)
      const limits = STORED_CHECKPOINTS_PROTOCOL_LIMITS
      witness.handle(STORED_CHECKPOINTS_PROTOCOL, limits, async () =>
        encode({ notes: project.witness.kept(identity.id) }),
      )
      const { bytes } = signLogStartRecord(forger, { ...copy.beginnings.current(), reason: 'forged' })
      if (sent === 'a forged one')
        witness.handle(START_RECORD_PROTOCOL, limits, async () => encode({ beginning: bytes }))
      await original.inquiry.ask(forger.id)
      expect(original.standing.alarms()).toMatchObject([
        { code: 'audit/copied', text: expect.stringMatching(/is intact$/) },
      ])
    },
  )
})

describe('a computer whose copy has continued its log', () => {
  it('BEH-7 reports the copy once its owner denies a restore', async () => {
    const { project, original: copy, start } = await createScene()
    const returning = await start('disk')
    await returning.reporter.start()
    await returning.inquiry.askAll()
    expect([returning.codes(), project.conflicts.list()]).toEqual([['audit/rolled-back'], []])
    returning.standing.confirmCopy()
    await network.time.until(() => project.conflicts.list().length > 0)
    await returning.reporter.stop()
    for (const { inquiry } of [copy, returning]) await inquiry.askAll()
    expect([copy.codes(), returning.codes()]).toEqual([
      ['audit/copied'],
      ['audit/rolled-back', 'audit/copied'],
    ])
    expect(project.conflicts.list()).toMatchObject([{ began: null }])
  })
})

describe('a computer that was restored', () => {
  it('BEH-7 causes no conflict, even if it is rolled back to before its newest log', async () => {
    const { project, start } = await createScene()
    await (await start('disk')).takeOver('first restore')
    const again = await start('snapshot')
    await again.reporter.start()
    await again.inquiry.askAll()
    expect(again.codes()).toEqual(['audit/log-anew', 'audit/rolled-back'])
    await again.takeOver('second restore')
    await again.reporter.stop()
    expect([again.codes(), project.conflicts.list()]).toEqual([[], []])
  })
})

describe('the store of conflicts', () => {
  const evidence = (node: string, rival = 'new') =>
    ({ node: node as NodeId, log: 'old', rival, began: null, reason: null, report: null }) as const
  const opener =
    (database = openDatabase(':memory:', WITNESS_MIGRATIONS)) =>
    () =>
      new IdentityConflictStore({ database, clock: network.time, concerns: () => true }, 2)

  it('BEH-7 reopens a closed conflict only for new evidence', () => {
    const open = opener()
    open().add(evidence('a'))
    expect(open().list()).toMatchObject([evidence('a')])
    open().close('a' as NodeId)
    open().add({ ...evidence('a'), report: 'signed' })
    expect(open().list()).toEqual([])
    open().add(evidence('a', 'newer'))
    expect(open().list()).toMatchObject([evidence('a', 'newer')])
  })

  it('BEH-7 evicts no open conflict', () => {
    const open = opener()
    const nodes = () =>
      open()
        .list()
        .map(({ node }) => node)
        .sort()
    for (const node of ['a', 'b', 'c']) open().add(evidence(node))
    expect(nodes()).toEqual(['a', 'b'])
    open().close('b' as NodeId)
    open().add(evidence('c'))
    expect(nodes()).toEqual(['a', 'c'])
  })
})

it('BEH-7 describes the start of a log whose time is no date', () => {
  expect(describeLogStart({ at: 0, reason: 'x' })).toContain('1970-01-01 00:00 UTC')
  expect(describeLogStart({ at: Number.MAX_SAFE_INTEGER, reason: 'x' })).toContain('an invalid time')
})
