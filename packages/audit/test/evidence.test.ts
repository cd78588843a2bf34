import { decode, encode, systemRandom } from '@askee/core'
import { createIdentity } from '@askee/keys'
import { openDatabase, WITNESS_MIGRATIONS } from '@askee/store'
import * as fc from 'fast-check'
import { afterEach, describe, expect, it } from 'vitest'
import { createEvidenceStore, type ForkEvidence, signCheckpoint, verifyForkEvidence } from '../src/index.ts'
import { EMPTY_TREE_ROOT_HASH } from '../src/merkle.ts'
import { signConsistencyClaim, verifyConsistencyClaim } from '../src/witness/claim.ts'
import { findForkEvidence } from '../src/witness/evidence.ts'
import { EVIDENCE_PROTOCOL, evidenceResponseSchema } from '../src/witness/protocol.ts'
import { createSampleEvent, TestLogFolder } from './support/logs.ts'
import { sendConsistencyClaim, TestNetwork } from './support/network.ts'

let logs = new TestLogFolder()
let network = new TestNetwork()
afterEach(async () => {
  await network.stop()
  await logs.close()
  logs = new TestLogFolder()
  network = new TestNetwork()
})

const LOG = 'cd'.repeat(16)
const noteOf = (signer: ReturnType<typeof createIdentity>, size: number, fill: number, log = LOG): string =>
  signCheckpoint(signer, { log, size, root: new Uint8Array(32).fill(fill), extensions: [] })

/** Builds fork evidence: two signed checkpoints with the same log size but different root hashes. */
function fork(forger = createIdentity(systemRandom), log = LOG): ForkEvidence {
  const [kept, received] = [noteOf(forger, 5, 1, log), noteOf(forger, 5, 2, log)]
  return verifyForkEvidence(encode({ v: 1, kind: 'fork', kept, received }))
}

describe('fork evidence', () => {
  it('AUD-1 needs no other data to be verified, both for conflicting root hashes and for an invalid consistency proof', async () => {
    const forger = createIdentity(systemRandom)
    const kept = noteOf(forger, 5, 1)
    const claims = [
      { note: noteOf(forger, 5, 2), from: 0, root: EMPTY_TREE_ROOT_HASH, proof: [] },
      { note: noteOf(forger, 8, 2), from: 5, root: new Uint8Array(32).fill(1), proof: [] },
      { note: noteOf(forger, 8, 2), from: 5, root: new Uint8Array(32).fill(9), proof: [] },
      { note: noteOf(forger, 3, 2), from: 5, root: new Uint8Array(32).fill(1), proof: [] },
    ]
    for (const claim of claims) {
      const found = findForkEvidence(kept, verifyConsistencyClaim(signConsistencyClaim(forger, claim)))
      expect(verifyForkEvidence(found?.bytes as Uint8Array)).toMatchObject({ node: forger.id, log: LOG })
    }
  })

  it("AUD-1 cannot be built from any combination of an honest log's documents", async () => {
    const honest = createIdentity(systemRandom)
    const { log } = await logs.open('audit', network.time)
    for (let i = 0; i < 20; i++) await log.append(createSampleEvent(i))
    const note = (size: number) =>
      signCheckpoint(honest, { log: LOG, size, root: log.root(size), extensions: [] })
    const size = fc.integer({ min: 0, max: 20 })
    await fc.assert(
      fc.property(size, size, size, size, (kept, from, to, other) => {
        fc.pre(from <= to)
        const claim = signConsistencyClaim(honest, {
          note: note(to),
          from,
          root: log.root(from),
          proof: log.proveGrowth(from, to),
        })
        expect(findForkEvidence(note(kept), verifyConsistencyClaim(claim))).toBeUndefined()
        for (const document of [
          { v: 1, kind: 'fork', kept: note(kept), received: note(other) },
          { v: 1, kind: 'false-growth', kept: note(kept), claim },
        ]) {
          expect(() => verifyForkEvidence(encode(document))).toThrow(
            expect.objectContaining({ code: 'audit/evidence' }),
          )
        }
      }),
      { numRuns: 25 },
    )
  })

  it('AUD-1 is rejected if it mixes logs or nodes, or any byte is changed', async () => {
    const forger = createIdentity(systemRandom)
    const other = createIdentity(systemRandom)
    const { bytes } = fork(forger)
    for (const received of [
      noteOf(other, 5, 2),
      noteOf(forger, 5, 2, 'ef'.repeat(16)),
      noteOf(forger, 6, 2),
    ]) {
      const document = encode({ v: 1, kind: 'fork', kept: noteOf(forger, 5, 1), received })
      expect(() => verifyForkEvidence(document)).toThrow(expect.objectContaining({ code: 'audit/evidence' }))
    }
    await fc.assert(
      fc.property(fc.nat(bytes.byteLength - 1), fc.integer({ min: 1, max: 255 }), (at, flip) => {
        const changed = Uint8Array.from(bytes)
        changed[at] = (changed[at] as number) ^ flip
        expect(() => verifyForkEvidence(changed)).toThrow(expect.objectContaining({ code: 'audit/evidence' }))
      }),
      { numRuns: 150 },
    )
  })

  it("AUD-1 spreads to the forked log's other witnesses, which then stop cosigning the log", async () => {
    const forger = createIdentity(systemRandom)
    const mesh = await network.node(forger)
    const [first, second] = [await network.addWitness({}, [forger.id]), await network.addWitness()]
    const fixture = await logs.open('audit', network.time)
    const own = await network.logServices(fixture, { identity: forger, mesh })
    own.checkpointing.sign()
    expect(await own.checkpointing.cosign()).toBe(2)
    const note = signCheckpoint(forger, {
      log: own.name(),
      size: 1,
      root: new Uint8Array(32),
      extensions: [],
    })
    await expect(
      sendConsistencyClaim(mesh, forger, first.id, { note, from: 0, root: EMPTY_TREE_ROOT_HASH, proof: [] }),
    ).rejects.toMatchObject({ details: { code: 'audit/contradiction' } })
    await network.time.until(() => second.evidence.list().length > 0)
    expect(second.evidence.list()).toMatchObject([{ node: forger.id, kind: 'fork', source: first.id }])
    expect(second.events).toEqual([`audit.peer-contradicted ${forger.id}`])

    await fixture.log.append(createSampleEvent(1))
    own.checkpointing.sign()
    expect(await own.checkpointing.cosign()).toBe(0)
    // A witness that joins later receives it too.
    const third = await network.addWitness()
    await network.time.until(() => third.evidence.list().length > 0)
    expect(await own.checkpointing.cosign()).toBe(0)

    // The owner starts a new log, which is cosigned.
    own.standing.convicted(own.name(), first.id, 'a fork')
    expect(own.standing.alarms()).toMatchObject([{ code: 'audit/convicted', witness: first.id }])
    await own.standing.accept('a stolen key')
    own.checkpointing.sign()
    expect(await own.checkpointing.cosign()).toBe(3)
    expect(first.events).toContain(`audit.peer-began-anew ${forger.id}`)
  })

  it('AUD-1 is rejected when a peer sends an invalid piece of it', async () => {
    const testWitness = await network.addWitness()
    const mesh = await network.node(createIdentity(systemRandom))
    const victim = createIdentity(systemRandom)
    const note = noteOf(victim, 5, 1)
    const lie = encode({ v: 1, kind: 'fork', kept: note, received: note })
    for (const body of [lie, new Uint8Array(9), new Uint8Array(16_400)]) {
      await expect(mesh.request(testWitness.id, EVIDENCE_PROTOCOL, body)).rejects.toMatchObject({
        details: { code: 'audit/evidence' },
      })
    }
    expect(testWitness.evidence.list()).toEqual([])
  })

  it('AUD-1 is rate limited if it accuses nodes that the receiver neither witnesses nor works with', async () => {
    const testWitness = await network.addWitness()
    const mesh = await network.node(createIdentity(systemRandom))
    const states: string[] = []
    for (let i = 0; i < 12; i++) {
      const answer = await mesh.request(testWitness.id, EVIDENCE_PROTOCOL, fork().bytes)
      states.push(decode(answer, evidenceResponseSchema, 256).state)
    }
    expect(states.filter((state) => state === 'new')).toHaveLength(10)
    expect(states.at(-1)).toBe('full')
  })

  it('AUD-1 is evicted first from a full store if it accuses a node that the receiver neither witnesses nor works with', () => {
    const forgers = Array.from({ length: 6 }, () => createIdentity(systemRandom))
    const [own] = forgers
    const store = createEvidenceStore(
      {
        ...network.components,
        database: openDatabase(':memory:', WITNESS_MIGRATIONS),
        concerns: (id) => id === own?.id,
      },
      { limit: 3 },
    )
    for (const forger of forgers) store.add(fork(forger), forger.id)
    expect(store.list()).toHaveLength(3)
    expect(store.has(own?.id as never, LOG)).toBe(true)
    expect(store.add(fork(own), own?.id as never)).toBe('known')
  })

  it('AUD-1 makes all logs of a node count as forked once that node has forked too many logs', () => {
    const [forger, accomplice] = [createIdentity(systemRandom), createIdentity(systemRandom)]
    const store = createEvidenceStore(
      {
        ...network.components,
        database: openDatabase(':memory:', WITNESS_MIGRATIONS),
        concerns: () => true,
      },
      { limit: 5 },
    )
    let notified = 0
    store.onNew(() => notified++)
    store.add(fork(accomplice), accomplice.id)
    const nameOf = (i: number): string => LOG.replace(/^..../, i.toString(16).padStart(4, '0'))
    for (let i = 0; i < 20; i++) store.add(fork(forger, nameOf(i)), forger.id)
    expect(notified).toBe(5)
    expect(store.has(forger.id, nameOf(9_999))).toBe(true)
    // A node with several proofs loses one to make space.
    const other = createIdentity(systemRandom)
    expect(store.add(fork(other), other.id)).toBe('new')
    expect([accomplice, forger, other].map(({ id }) => store.has(id, LOG))).toEqual([true, false, true])
  })

  it('AUD-1 is stored beyond the limit per node if it accuses this node itself', () => {
    const own = createIdentity(systemRandom)
    const store = createEvidenceStore({
      ...network.components,
      database: openDatabase(':memory:', WITNESS_MIGRATIONS),
      concerns: () => true,
      self: own.id,
    })
    const nameOf = (i: number): string => LOG.replace(/^../, i.toString(16).padStart(2, '0'))
    for (let i = 0; i < 6; i++) expect(store.add(fork(own, nameOf(i)), own.id)).toBe('new')
    expect(store.add(fork(own, nameOf(5)), own.id)).toBe('known')
    expect(store.of(own.id)).toHaveLength(4)
    expect(store.of(own.id).map(({ log }) => log)).toContain(nameOf(5))
  })

  it('AUD-1 is logged exactly once at startup if a crash prevented logging it', async () => {
    const database = openDatabase(':memory:', WITNESS_MIGRATIONS)
    const store = createEvidenceStore({ ...network.components, database, concerns: () => true })
    const proof = fork()
    store.add(proof, proof.node)
    const first = await network.addWitness({}, [], database)
    await network.time.until(() => first.events.length > 0)
    expect(first.events).toEqual([`audit.peer-contradicted ${proof.node}`])
    await network.time.until(() => store.listUnlogged().length === 0)
    await first.stop()
    expect((await network.addWitness({}, [], database)).events).toEqual([])
  })

  it('AUD-1 is written to the audit log again after a restart if the store failed to record the first write', async () => {
    const database = openDatabase(':memory:', WITNESS_MIGRATIONS)
    const store = createEvidenceStore({ ...network.components, database, concerns: () => true })
    database.exec("CREATE TRIGGER full BEFORE UPDATE ON evidence BEGIN SELECT RAISE(ABORT, 'disk full'); END")
    const proof = fork()
    store.add(proof, proof.node)
    for (let start = 0; start < 2; start++) {
      const { events, stop } = await network.addWitness({}, [], database)
      await network.time.until(() => events.length > 0)
      expect(events).toEqual([`audit.peer-contradicted ${proof.node}`])
      await stop()
    }
    expect(store.listUnlogged()).toHaveLength(1)
  })

  it('AUD-1 is stored even when a rate limit keeps it out of the audit log', async () => {
    const known = createIdentity(systemRandom)
    const database = openDatabase(':memory:', WITNESS_MIGRATIONS)
    const store = createEvidenceStore({ ...network.components, database, concerns: () => true })
    for (let i = 0; i < 50; i++) store.add(fork(), known.id)
    store.add(fork(known), known.id)
    const testWitness = await network.addWitness({}, [known.id], database)
    await network.time.until(() => store.listUnlogged().length === 0)
    expect(store.list()).toHaveLength(51)
    expect(testWitness.events).toHaveLength(21)
    // Evidence about a partner is always logged.
    expect(testWitness.events).toContain(`audit.peer-contradicted ${known.id}`)
  })
})
