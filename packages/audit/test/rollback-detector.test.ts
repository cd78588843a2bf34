import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encode, type NodeId, systemRandom } from '@askee/core'
import { createIdentity, type Identity } from '@askee/keys'
import { type Database, openDatabase } from '@askee/store'
import { afterEach, describe, expect, it } from 'vitest'
import { signCheckpoint, verifyAuditCheckpoint } from '../src/index.ts'
import { STORED_CHECKPOINTS_PROTOCOL, STORED_CHECKPOINTS_PROTOCOL_LIMITS } from '../src/witness/protocol.ts'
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

const OTHER_LOG = 'ab'.repeat(16)

async function node() {
  const identity = createIdentity(systemRandom)
  const mesh = await network.node(identity)
  const fixture = await logs.open('audit', network.time)
  return { identity, mesh, fixture, own: await network.logServices(fixture, { identity, mesh }) }
}

/** Starts a peer that returns `notes` when it is asked for its stored checkpoints. */
async function peerReturning(notes: readonly string[] | Uint8Array): Promise<NodeId> {
  const identity = createIdentity(systemRandom)
  const mesh = await network.node(identity)
  const answer = notes instanceof Uint8Array ? notes : encode({ notes })
  mesh.handle(STORED_CHECKPOINTS_PROTOCOL, STORED_CHECKPOINTS_PROTOCOL_LIMITS, async () => answer)
  return identity.id
}

const noteOf = (signer: Identity, log: string, size: number): string =>
  signCheckpoint(signer, { log, size, root: new Uint8Array(32).fill(size), extensions: [] })

describe('the rollback detector', () => {
  it('STO-1 raises an alarm when a connecting peer has a newer checkpoint than the local log', async () => {
    const { identity, own } = await node()
    await own.inquiry.start()
    expect(own.inquiry.isAnswered()).toBe(false)
    expect(own.standing.isHeld()).toBe(false)
    const raised: string[] = []
    const alarmed = new Promise<void>((resolve) => {
      own.standing.onAlarm(({ code }) => {
        raised.push(code)
        resolve()
      })
    })
    const witness = await peerReturning([noteOf(identity, own.name(), 7)])
    await network.time.run(alarmed)
    expect(own.inquiry.isAnswered()).toBe(true)
    expect(own.standing.alarms()).toMatchObject([{ code: 'audit/rolled-back', witness }])
    expect(raised).toEqual(['audit/rolled-back'])
    expect(() => own.standing.assertGood()).toThrow(
      /seen 7 entries.* has 1: either a copy .* or an older copy .*each computer needs its own/,
    )
    await own.inquiry.stop()
  })

  it("STO-1 raises an alarm when a peer's checkpoint has a different root or belongs to an unknown log", async () => {
    const { identity, own } = await node()
    await peerReturning([noteOf(identity, own.name(), 1), noteOf(identity, OTHER_LOG, 3)])
    await own.inquiry.askAll()
    expect(own.standing.alarms().map(({ code }) => code)).toEqual(['audit/forked', 'audit/log-anew'])
    expect(own.standing.alarms()[0]?.text).toMatch(/either a copy .* or the log was changed/)
  })

  it('AUD-1 keeps an alarm open across a restart', async () => {
    const { identity, mesh, fixture, own } = await node()
    await peerReturning([noteOf(identity, own.name(), 7)])
    await own.inquiry.askAll()
    await fixture.log.append(createSampleEvent(1))
    const again = await network.logServices(fixture, { identity, mesh })
    expect(again.standing.alarms()).toEqual(own.standing.alarms())
    expect(fixture.log.read(1).entry).toMatchObject({ action: 'audit.alarm', outcome: 'failed' })
    // Signing a second root for a witnessed size would incriminate this node.
    expect(() => again.checkpointing.sign()).toThrow(expect.objectContaining({ code: 'audit/rolled-back' }))
    expect(await again.checkpointing.cosign()).toBe(0)
  })

  it('AUD-1 clears the alarms by starting a new log when the owner accepts the current state', async () => {
    const { identity, own } = await node()
    await expect(own.standing.accept('x')).rejects.toMatchObject({ code: 'audit/nothing-to-accept' })
    const first = own.name()
    await peerReturning([noteOf(identity, first, 7), noteOf(identity, OTHER_LOG, 3)])
    await own.inquiry.askAll()
    await expect(own.standing.accept('two\nlines')).rejects.toMatchObject({ code: 'audit/reason' })
    const beginning = await own.standing.accept('the disk was lost')
    expect(beginning.former).toEqual(
      expect.arrayContaining([
        { log: first, size: 7 },
        { log: OTHER_LOG, size: 3 },
      ]),
    )
    expect(own.standing.alarms()).toEqual([])
    // Accepted logs raise no new alarm.
    await own.inquiry.askAll()
    expect(own.standing.alarms()).toEqual([])
  })

  it("AUD-1 ignores another node's checkpoints and malformed responses", async () => {
    const { own } = await node()
    const stranger = createIdentity(systemRandom)
    await peerReturning([noteOf(stranger, own.name(), 9)])
    await peerReturning(['x'])
    await peerReturning(new Uint8Array(9))
    await own.inquiry.askAll()
    expect(own.standing.alarms()).toEqual([])
  })

  it('AUD-1 leaves no cosigned checkpoint after an accepted alarm, until a witness cosigns the new log', async () => {
    const { identity, own } = await node()
    await network.addWitness()
    own.checkpointing.sign()
    await own.checkpointing.cosign()
    expect(own.checkpointing.cosigned()?.size).toBe(1)
    await peerReturning([noteOf(identity, OTHER_LOG, 3)])
    await own.inquiry.askAll()
    await own.standing.accept('x')
    own.checkpointing.sign()
    expect(own.checkpointing.cosigned()).toBeUndefined()
    await own.checkpointing.cosign()
    expect(own.checkpointing.cosigned()?.log).toBe(own.name())
  })

  it('STO-1 keeps asking a peer for its checkpoints while a local disk error prevents comparing them', async () => {
    const { identity, fixture, own } = await node()
    // Make the log unreadable.
    fixture.database.exec('ALTER TABLE audit_nodes RENAME TO away')
    let asked = 0
    const peer = createIdentity(systemRandom)
    const mesh = await network.node(peer)
    const note = noteOf(identity, own.name(), 1)
    mesh.handle(STORED_CHECKPOINTS_PROTOCOL, STORED_CHECKPOINTS_PROTOCOL_LIMITS, async () => {
      asked++
      return encode({ notes: [note] })
    })
    await expect(own.inquiry.askAll()).rejects.toThrow()
    await own.inquiry.start()
    await network.time.until(() => asked >= 6)
    expect(own.inquiry.isAnswered()).toBe(false)
    fixture.database.exec('ALTER TABLE away RENAME TO audit_nodes')
    await network.time.until(() => own.inquiry.isAnswered())
    expect(own.standing.alarms()).toMatchObject([{ code: 'audit/forked', witness: peer.id }])
    await own.inquiry.stop()
  })

  it("AUD-1 receives only its own node's checkpoints from a witness", async () => {
    const { identity, mesh, own } = await node()
    const testWitness = await network.addWitness()
    own.checkpointing.sign()
    await own.checkpointing.cosign()
    const { asked, answered, kept: all } = await own.inquiry.askAll()
    expect([asked, answered]).toEqual([1, 1])
    const [kept] = all
    expect(kept?.witness).toBe(testWitness.id)
    expect(verifyAuditCheckpoint(kept?.notes[0] as string)).toMatchObject({
      origin: identity.id,
      log: own.name(),
    })
    const stranger = await network.node(createIdentity(systemRandom))
    const answer = await stranger.request(testWitness.id, STORED_CHECKPOINTS_PROTOCOL, encode({ v: 1 }))
    expect(answer).toEqual(encode({ notes: [] }))
    expect(mesh.peers()).toContain(testWitness.id)
  })
})

describe('database fingerprints in checkpoints', () => {
  const directory = mkdtempSync(join(tmpdir(), 'askee-stores-'))
  const key = new Uint8Array(32).fill(3)
  const opened: Database[] = []
  const open = (file: string): Database => {
    const database = openDatabase(join(directory, file), [], { key, name: 'consents.db' })
    opened.push(database)
    return database
  }
  afterEach(() => {
    for (const database of opened.splice(0)) database.close()
    rmSync(directory, { recursive: true, force: true })
  })

  it("STO-1 reveal that one database was rolled back, in both the local checkpoint and a witness's copy", async () => {
    const identity = createIdentity(systemRandom)
    const mesh = await network.node(identity)
    await network.addWitness()
    const fixture = await logs.open('audit', network.time)
    const consents = open('consents.db')
    const before = await network.logServices(fixture, { identity, mesh, stores: [consents] })
    before.checkpointing.sign()
    await before.checkpointing.cosign()
    before.standing.checkOwn()
    await before.inquiry.askAll()
    expect(before.standing.alarms()).toEqual([])

    // Swap in an older database while the log is unchanged.
    const other = open('older.db')
    const after = await network.logServices(fixture, { identity, mesh, stores: [other] })
    after.standing.checkOwn()
    await after.inquiry.askAll()
    expect(after.standing.alarms()).toMatchObject([
      { code: 'store/rolled-back', witness: null },
      { code: 'store/rolled-back', witness: expect.any(String) },
    ])
  })
})
