import { systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it } from 'vitest'
import {
  openLogStartStore,
  signCheckpoint,
  verifyAuditCheckpoint,
  verifyLogStartRecord,
} from '../src/index.ts'
import { EMPTY_TREE_ROOT_HASH } from '../src/merkle.ts'
import { signLogStartRecord } from '../src/own/log-start-record.ts'
import { TestLogFolder } from './support/logs.ts'
import { sendConsistencyClaim, TestNetwork } from './support/network.ts'

let logs = new TestLogFolder()
let network = new TestNetwork()
afterEach(async () => {
  await network.stop()
  await logs.close()
  logs = new TestLogFolder()
  network = new TestNetwork()
})

const [A, B, C] = ['aa'.repeat(16), 'bb'.repeat(16), 'cc'.repeat(16)] as [string, string, string]

/** Creates a node, its owner and a witness, and returns a function that sends a new log's first checkpoint to the witness. */
async function parties(consented: 'consented' | 'stranger' = 'consented') {
  const node = createIdentity(systemRandom)
  const owner = createIdentity(systemRandom)
  const mesh = await network.node(node)
  const testWitness = await network.addWitness({}, consented === 'consented' ? [node.id] : [])
  const begin = (log: string, former: readonly string[], by = owner, of = node.id) => {
    const named = former.map((name) => ({ log: name, size: 0 }))
    const { bytes: beginning } = signLogStartRecord(by, {
      node: of,
      log,
      at: 1,
      reason: 'lost',
      former: named,
    })
    const note = signCheckpoint(node, { log, size: 0, root: EMPTY_TREE_ROOT_HASH, extensions: [] })
    return sendConsistencyClaim(mesh, node, testWitness.id, {
      note,
      from: 0,
      root: EMPTY_TREE_ROOT_HASH,
      proof: [],
      beginning,
    })
  }
  const logsKept = () => testWitness.witness.kept(node.id).map((note) => verifyAuditCheckpoint(note).log)
  return { node, owner, addWitness: testWitness, begin, logsKept }
}

describe('a log start record', () => {
  it('AUD-1 is signed by the owner and recorded in the audit log when a log starts', async () => {
    const identity = createIdentity(systemRandom)
    const owner = createIdentity(systemRandom)
    const fixture = await logs.open('audit', network.time)
    const mesh = await network.node(identity)
    const own = await network.logServices(fixture, { identity, owner, mesh })
    expect(verifyLogStartRecord(own.beginning())).toMatchObject({
      owner: owner.id,
      node: identity.id,
      log: own.name(),
      former: [],
    })
    expect(fixture.log.read(0).event).toMatchObject({ action: 'audit.began', content: { log: own.name() } })
    expect(own.checkpointing.sign().log).toBe(own.name())
    // A restart does not start a new log.
    const again = await network.logServices(fixture, { identity, owner, mesh })
    expect(again.name()).toBe(own.name())
    expect(fixture.log.size()).toBe(1)
  })

  it('AUD-1 reports the logs that it declares ended, so that a repair can repeat that', async () => {
    const owner = createIdentity(systemRandom)
    const { log, database } = await logs.open('audit', network.time)
    const names: string[] = []
    const components = { log, database, node: owner.id, owner, clock: network.time, random: systemRandom }
    const open = () => openLogStartStore({ ...components, onLog: (name) => names.push(name) })
    const store = await open()
    const first = store.current().log
    names.length = 0
    const { log: second } = await store.begin('the copy has stopped', [{ log: A, size: 3 }])
    const expected = [...[A, first].sort(), second]
    expect(names.splice(0)).toEqual(expected)
    await open()
    expect(names).toEqual(expected)
  })

  it("AUD-1 is accepted by a witness that missed the node's last ten log starts", async () => {
    const identity = createIdentity(systemRandom)
    const mesh = await network.node(identity)
    const fixture = await logs.open('audit', network.time)
    const own = await network.logServices(fixture, { identity, mesh })
    const late = await network.addWitness()
    own.checkpointing.sign()
    expect(await own.checkpointing.cosign()).toBe(1)
    const first = own.name()
    const witness = createIdentity(systemRandom).id
    const lost: string[] = []
    for (let i = 0; i < 10; i++) {
      // A witness reports missing logs; in one round, more than a start record can list.
      const ends = i === 3 ? 'abcdef0123456789' : 'ab'
      for (const end of ends) {
        const log = `${i}${end}`.repeat(16)
        lost.push(log)
        const note = signCheckpoint(identity, { log, size: 3, root: EMPTY_TREE_ROOT_HASH, extensions: [] })
        expect(own.standing.judge(note, witness)).toBe(false)
      }
      expect(own.standing.alarms()).toHaveLength(ends.length)
      await own.standing.accept('put back')
      expect(own.standing.isHeld()).toBe(false)
    }
    const again = await network.logServices(fixture, { identity, mesh })
    for (const log of [...lost, first]) {
      const note = signCheckpoint(identity, { log, size: 3, root: EMPTY_TREE_ROOT_HASH, extensions: [] })
      if (log !== first) expect(again.standing.judge(note, witness)).toBe(true)
      expect(
        verifyLogStartRecord(again.beginnings.startRecordFor(log)).former.map((one) => one.log),
      ).toContain(log)
    }
    // The late witness still tracks the first log, and receives a record that ends it.
    again.checkpointing.sign()
    expect(await again.checkpointing.cosign()).toBe(1)
    expect(again.standing.alarms()).toEqual([])
    expect(late.witness.kept(identity.id).map((note) => verifyAuditCheckpoint(note).log)).toEqual([
      again.name(),
      first,
    ])
  })

  it('AUD-1 is rejected if any byte is changed', async () => {
    const owner = createIdentity(systemRandom)
    const { bytes } = signLogStartRecord(owner, { node: owner.id, log: A, at: 1, reason: 'x', former: [] })
    await fc.assert(
      fc.property(fc.nat(bytes.byteLength - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const changed = Uint8Array.from(bytes)
        changed[at] = (changed[at] as number) ^ flip
        expect(() => verifyLogStartRecord(changed)).toThrow(
          expect.objectContaining({ code: 'audit/beginning' }),
        )
      }),
      { numRuns: 150 },
    )
  })

  it('AUD-1 is rejected by a witness unless it ends the earlier log that the witness knows', async () => {
    const { begin, logsKept, addWitness: testWitness, node } = await parties()
    await begin(A, [])
    await begin(B, [])
    expect(logsKept()).toEqual([A])
    await begin(B, [A])
    expect(logsKept()).toEqual([B, A])
    expect(testWitness.events).toEqual([`audit.peer-began-anew ${node.id}`])
    // An ended log cannot continue.
    await expect(begin(A, [B])).rejects.toMatchObject({ details: { code: 'audit/ended' } })
  })

  it('AUD-1 causes no audit event at the witness if it comes from an unknown peer', async () => {
    const { begin, logsKept, addWitness: testWitness } = await parties('stranger')
    await begin(A, [])
    await begin(B, [A])
    expect(logsKept()).toEqual([B, A])
    expect(testWitness.events).toEqual([])
  })

  it('AUD-1 is rejected if it comes from a different owner than before or names another node', async () => {
    const { begin, logsKept } = await parties()
    const thief = createIdentity(systemRandom)
    await begin(A, [])
    for (const attempt of [begin(B, [A], thief), begin(B, [A], undefined, thief.id)]) {
      await expect(attempt).rejects.toMatchObject({ details: { code: 'audit/beginning' } })
    }
    expect(logsKept()).toEqual([A])
  })

  it("AUD-1 is rejected for a node's fifth log, so that a node cannot make a witness forget its first log", async () => {
    const { begin, logsKept } = await parties()
    const names = [A, B, C, 'dd'.repeat(16)]
    for (const [i, name] of names.entries()) await begin(name, names.slice(0, i))
    await expect(begin('ee'.repeat(16), names)).rejects.toMatchObject({
      details: { code: 'audit/witness-full' },
    })
    expect(logsKept()).toContain(A)
  })
})
