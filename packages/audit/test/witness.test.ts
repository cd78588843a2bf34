import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { encode, systemRandom, type Timers } from '@askee/core'
import { overrideMethods } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import { openDatabase, WITNESS_MIGRATIONS } from '@askee/store'
import { afterEach, describe, expect, it } from 'vitest'
import {
  cosign,
  createCheckpointService,
  signCheckpoint,
  verifyAuditCheckpoint,
  verifyLog,
} from '../src/index.ts'
import { EMPTY_TREE_ROOT_HASH } from '../src/merkle.ts'
import { signConsistencyClaim } from '../src/witness/claim.ts'
import { WITNESS_PROTOCOL } from '../src/witness/protocol.ts'
import { createSampleEvent, type LogFixture, TestLogFolder, tamperWithDatabase } from './support/logs.ts'
import { sendConsistencyClaim, TestNetwork } from './support/network.ts'

let logs = new TestLogFolder()
let network = new TestNetwork()
afterEach(async () => {
  await network.stop()
  await logs.close()
  logs = new TestLogFolder()
  network = new TestNetwork()
})

/** Creates one log owner and several witnesses on an in-memory mesh. */
async function watched(witnesses = 3) {
  const owner = createIdentity(systemRandom)
  const mesh = await network.node(owner)
  const watchers = await Promise.all(Array.from({ length: witnesses }, () => network.addWitness()))
  const own = (fixture: LogFixture) => network.logServices(fixture, { identity: owner, mesh })
  return { owner, mesh, watchers, own }
}

async function write(fixture: LogFixture, count: number, from = 0): Promise<void> {
  for (let i = 0; i < count; i++) await fixture.log.append(createSampleEvent(from + i))
}

const refused = (code: string) => ({ code: 'mesh/refused', details: { code } })

describe('witnesses', () => {
  it('NET-7 that accept no more logs are not asked again in the next round', async () => {
    const { mesh, owner } = await watched(0)
    await network.addWitness({ maxNodes: 0 })
    const asked: string[] = []
    const counting = overrideMethods(mesh, {
      request(to, protocol, ...rest) {
        asked.push(protocol)
        return mesh.request(to, protocol, ...rest)
      },
    })
    const { checkpointing } = await network.logServices(await logs.open('audit', network.time), {
      identity: owner,
      mesh: counting,
    })
    checkpointing.sign()
    expect([await checkpointing.cosign(), await checkpointing.cosign()]).toEqual([0, 0])
    expect(asked.filter((protocol) => protocol === WITNESS_PROTOCOL)).toHaveLength(1)
  })

  it('AUD-1 cosign and store checkpoints of a growing log', async () => {
    const { watchers, own, owner } = await watched()
    const fixture = await logs.open('audit', network.time)
    const { checkpointing, standing } = await own(fixture)
    for (const count of [3, 1, 9]) {
      await write(fixture, count)
      checkpointing.sign()
      expect(await checkpointing.cosign()).toBe(3)
    }
    const latest = checkpointing.cosigned()
    // Includes the log's start event.
    expect(latest?.size).toBe(14)
    expect(latest?.cosignatures.map(({ witness }) => witness).sort()).toEqual(
      watchers.map(({ id }) => id).sort(),
    )
    for (const { witness, evidence } of watchers) {
      expect(verifyAuditCheckpoint(witness.kept(owner.id)[0] as string).root).toEqual(fixture.log.root())
      expect(evidence.list()).toEqual([])
    }
    expect(standing.alarms()).toEqual([])
  })

  it("AUD-1 must be other nodes: a node's cosignature on its own log does not count", async () => {
    const { own, owner } = await watched(0)
    const fixture = await logs.open('audit', network.time)
    const { checkpointing } = await own(fixture)
    const { size, text } = checkpointing.sign()
    expect(await checkpointing.cosign()).toBe(0)
    expect(checkpointing.cosigned()).toBeUndefined()
    const line = cosign(owner, text, 1_763_640_000_000)
    fixture.database.prepare('INSERT INTO audit_cosignatures VALUES (?, ?, ?)').run(size, owner.id, line)
    expect(checkpointing.cosigned()).toBeUndefined()
  })

  it("AUD-1 are not asked to cosign a rolled-back log, because the log's node detects the rollback first", async () => {
    const { own, watchers, owner } = await watched()
    const fixture = await logs.open('audit', network.time)
    const before = await own(fixture)
    await write(fixture, 9)
    before.checkpointing.sign()
    await before.checkpointing.cosign()
    const old = await logs.open('old', network.time)
    copyStartRecords(fixture, old)
    const after = await own(old)
    // Write as many entries as were cosigned, so that a witness could prove a fork if it saw them.
    await write(old, 10)
    after.checkpointing.sign()
    expect(await after.checkpointing.cosign()).toBe(0)
    expect(after.standing.alarms()[0]?.code).toBe('audit/forked')
    for (const { evidence } of watchers) expect(evidence.list()).toEqual([])
    const note = watchers[0]?.witness.kept(owner.id)[0] as string
    expect((await verifyLog({ ...old, origin: owner.id }, [note])).findings).toContainEqual(
      expect.objectContaining({ code: 'audit/root-changed' }),
    )
  })

  it('AUD-1 store fork evidence and stop cosigning when a node signs two histories of its log', async () => {
    const { own, watchers, owner, mesh } = await watched(1)
    const fixture = await logs.open('audit', network.time)
    const { checkpointing, name } = await own(fixture)
    await write(fixture, 4)
    checkpointing.sign()
    await checkpointing.cosign()
    const { id, evidence, events, witness } = watchers[0]!
    const forged = await logs.open('forged', network.time)
    await write(forged, 8, 100)
    const root = fixture.log.root()
    const note = signCheckpoint(owner, { log: name(), size: 8, root: forged.log.root(), extensions: [] })
    const proof = forged.log.proveGrowth(5, 8)
    await expect(sendConsistencyClaim(mesh, owner, id, { note, from: 5, root, proof })).rejects.toMatchObject(
      refused('audit/contradiction'),
    )
    expect(evidence.list()).toMatchObject([{ node: owner.id, log: name(), kind: 'false-growth', source: id }])
    expect(events).toContain(`audit.peer-contradicted ${owner.id}`)
    expect(verifyAuditCheckpoint(witness.kept(owner.id)[0] as string).root).toEqual(root)

    // The original branch is refused too.
    await write(fixture, 1)
    checkpointing.sign()
    expect(await checkpointing.cosign()).toBe(0)
    expect(verifyAuditCheckpoint(witness.kept(owner.id)[0] as string).size).toBe(5)
  })

  it('AUD-1 record no fork evidence for a request that was corrupted in transit', async () => {
    const { own, watchers, owner, mesh } = await watched(1)
    const fixture = await logs.open('audit', network.time)
    const { checkpointing, name } = await own(fixture)
    checkpointing.sign()
    await checkpointing.cosign()
    const { id, evidence } = watchers[0]!
    const root = fixture.log.root()
    await write(fixture, 3)
    const note = signCheckpoint(owner, { log: name(), size: 4, root: fixture.log.root(), extensions: [] })
    const claim = signConsistencyClaim(owner, { note, from: 1, root, proof: fixture.log.proveGrowth(1) })
    claim[claim.byteLength - 70]! ^= 1
    await expect(mesh.request(id, WITNESS_PROTOCOL, encode({ claim, beginning: null }))).rejects.toThrow()
    // A claim from a size that the witness does not know is no evidence either.
    const other = { note, from: 2, root: new Uint8Array(32), proof: [] }
    await sendConsistencyClaim(mesh, owner, id, other)
    expect(evidence.list()).toEqual([])
    checkpointing.sign()
    expect(await checkpointing.cosign()).toBe(1)
  })

  it('AUD-1 reject an oversized checkpoint', async () => {
    const { watchers, mesh, owner } = await watched(1)
    const extensions = Array.from({ length: 10 }, () => 'x'.repeat(500))
    const note = signCheckpoint(owner, { size: 1, root: new Uint8Array(32), extensions })
    await expect(
      sendConsistencyClaim(mesh, owner, watchers[0]!.id, {
        note,
        from: 0,
        root: EMPTY_TREE_ROOT_HASH,
        proof: [],
      }),
    ).rejects.toMatchObject(refused('audit/claim'))
  })

  it("AUD-1 are still asked to cosign after the node's first attempt to sign a checkpoint has failed", async () => {
    const { owner, mesh } = await watched(0)
    const fixture = await logs.open('audit', network.time)
    const own = await network.logServices(fixture, { identity: owner, mesh })
    const ticks: (() => void)[] = []
    let full = true
    const log = {
      ...fixture.log,
      size: () => fixture.log.size(),
      root: (size?: number) => {
        if (full) throw new Error('database or disk is full')
        return fixture.log.root(size)
      },
    }
    const checkpointing = createCheckpointService({
      ...network.components,
      ...own,
      beginnings: own.beginnings,
      log,
      database: fixture.database,
      identity: owner,
      mesh,
      timers: overrideMethods<Timers>(network.time, {
        every(_period, tick) {
          ticks.push(tick)
          return () => undefined
        },
      }),
    })
    await checkpointing.start()
    for (const tick of ticks) expect(tick).not.toThrow()
    expect(checkpointing.latest()).toBeUndefined()
    full = false
    for (const tick of ticks) tick()
    expect(checkpointing.latest()?.size).toBe(1)
    await checkpointing.stop()
  })

  it('AUD-1 cosign again after a node loses its record of their earlier cosignatures', async () => {
    const { own } = await watched(1)
    const fixture = await logs.open('audit', network.time)
    const { checkpointing } = await own(fixture)
    checkpointing.sign()
    await checkpointing.cosign()
    tamperWithDatabase(fixture.database, 'DELETE FROM audit_cosignatures')
    await write(fixture, 1)
    checkpointing.sign()
    expect(await checkpointing.cosign()).toBe(1)
  })

  it("AUD-1 keep a checkpoint that they stored before logs had names, and then cosign that node's first named log", async () => {
    const file = join(mkdtempSync(join(tmpdir(), 'askee-witness-')), 'witness.db')
    const { owner, mesh, own } = await watched(0)
    const before = openDatabase(file, WITNESS_MIGRATIONS.slice(0, 1))
    const root = new Uint8Array(32).fill(1)
    const note = signCheckpoint(owner, { size: 7, root, extensions: [] })
    before.prepare('INSERT INTO witnessed VALUES (?, ?, ?, ?, ?)').run(owner.id, 7, root, note, 1)
    before.close()
    const database = openDatabase(file, WITNESS_MIGRATIONS)
    const { witness, events } = await network.addWitness({}, [owner.id], database)
    expect(witness.kept(owner.id)).toEqual([note])
    const { checkpointing, standing } = await own(await logs.open('audit', network.time))
    checkpointing.sign()
    expect(await checkpointing.cosign()).toBe(1)
    expect(standing.alarms()).toEqual([])
    expect(events).toEqual([`audit.peer-began-anew ${owner.id}`])
    expect(mesh.peers()).toHaveLength(1)
    database.close()
    rmSync(dirname(file), { recursive: true })
  })

  it("AUD-1 reject requests that are malformed or concern another node's log", async () => {
    const { watchers, mesh, owner } = await watched(1)
    const { id } = watchers[0]!
    const stranger = createIdentity(systemRandom)
    const noteOf = (signer: Identity) =>
      signCheckpoint(signer, { size: 1, root: new Uint8Array(32), extensions: [] })
    const first = { from: 0, root: EMPTY_TREE_ROOT_HASH, proof: [] }
    const claimed = (signer: Identity, note: string) => ({
      claim: signConsistencyClaim(signer, { ...first, note }),
      beginning: null,
    })
    for (const [body, code] of [
      [encode(claimed(stranger, noteOf(stranger))), 'audit/origin'],
      [encode(claimed(owner, noteOf(stranger))), 'audit/origin'],
      [encode(claimed(owner, 'x')), 'audit/checkpoint'],
      [encode({ ...claimed(owner, noteOf(owner)), beginning: new Uint8Array(9) }), 'audit/beginning'],
      [encode({ claim: new Uint8Array(9), beginning: null }), 'audit/claim'],
      [encode({ claim: 'x', beginning: null }), 'codec/schema'],
      [new Uint8Array(10), 'codec/malformed'],
    ] as const) {
      await expect(mesh.request(id, WITNESS_PROTOCOL, body)).rejects.toMatchObject({ details: { code } })
    }
  })
})

/** Copies the log start records to another database, to simulate an older copy of the same data directory. */
function copyStartRecords(from: LogFixture, to: LogFixture): void {
  const rows = from.database.prepare('SELECT statement FROM audit_beginnings').pluck().all()
  for (const row of rows) to.database.prepare('INSERT INTO audit_beginnings (statement) VALUES (?)').run(row)
}
