import { digestOf, systemRandom } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { listRemovals, type PurgeResult, signCheckpoint, verifyExport } from '../src/index.ts'
import { alterExport, setupExporter } from './support/exports.ts'
import {
  createSampleEvent,
  type LogFixture,
  PURGE_ALL_PROFILE,
  TestLogFolder,
  tamperWithDatabase,
} from './support/logs.ts'

const logs = new TestLogFolder()
afterAll(() => logs.close())

const request = { reason: 'asked for by a court', exporter: 'the owner', content: 'included' as const }

describe('exports', () => {
  let fixture: LogFixture
  let owner: Identity
  let witnessId: string
  let files: Uint8Array[]

  beforeAll(async () => {
    fixture = await logs.open('exported')
    const parts = await setupExporter(fixture)
    owner = parts.owner
    witnessId = parts.witnessId
    for (let i = 0; i < 12; i++) await fixture.log.append(createSampleEvent(i, i % 2 === 0 ? 'even' : 'odd'))
    await fixture.retention.erase('odd', 'asked for')
    // Concurrent exports must still form a chain.
    files = await Promise.all([
      parts.exporter.make(request),
      parts.exporter.make({ ...request, from: 3, to: 6, content: 'withheld' }),
      parts.exporter.make({ ...request, from: 4 }),
    ])
  })

  const file = (i: number) => files[i] as Uint8Array

  it('AUD-3 contain entries, readable contents, a cosigned checkpoint and the records of earlier exports', () => {
    const first = verifyExport(file(0), owner.id)
    expect(first).toMatchObject({
      node: owner.id,
      reason: request.reason,
      number: 1,
      from: 0,
      to: 15,
      previous: [],
    })
    expect(first.checkpoint.cosignatures.map(({ witness }) => witness)).toEqual([witnessId])
    expect(
      first.entries.slice(1).map(({ event }) => (typeof event === 'string' ? event : event.content.number)),
    ).toEqual([...Array.from({ length: 12 }, (_, i) => (i % 2 === 0 ? i : 'erased')), 'erased', undefined])
    expect(first.removals).toMatchObject([
      { index: 14, removal: { kind: 'erased', request: 13, count: 7, first: 2, last: 13 } },
    ])
    const second = verifyExport(file(1))
    expect(second.entries.map(({ index, event }) => [index, event])).toEqual(
      [3, 4, 5].map((i) => [i, 'withheld']),
    )
    const third = verifyExport(file(2))
    expect(third.previous).toMatchObject([
      { number: 1, digest: digestOf(file(0)), previous: null, index: 15, content: 'included' },
      {
        number: 2,
        digest: digestOf(file(1)),
        previous: digestOf(file(0)),
        index: 16,
        content: 'withheld',
      },
    ])
    expect(third.entries.at(-1)?.entry.action).toBe('audit.exported')
  })

  it('AUD-3 are logged with their digests', () => {
    expect(fixture.log.read(17).event).toMatchObject({
      action: 'audit.exported',
      content: { number: 3, digest: digestOf(file(2)), reason: request.reason },
    })
  })

  const stranger = createIdentity(systemRandom)
  /** Removes every readable trace of the erasure event from an export. */
  function hideErasure({ items, removals }: Parameters<Change>[0]): void {
    removals.splice(0)
    items.find(({ index }) => index === 14)!.content = 'withheld'
  }
  type Change = Parameters<typeof alterExport>[1]
  const bad: [string, string, Change, ('owner' | 'stranger')?][] = [
    [
      'a changed entry',
      'entry',
      ({ items }) => {
        items[4]!.entry = items[5]!.entry
      },
      'owner',
    ],
    [
      'a changed proof',
      'entry',
      ({ items }) => {
        items[4]!.proof[0]![0]! ^= 1
      },
      'owner',
    ],
    ['a removed entry', 'missing', ({ items }) => void items.splice(4, 1), 'owner'],
    ['a removed last entry', 'missing', ({ items }) => void items.pop(), 'owner'],
    ['reordered entries', 'order', ({ items }) => void items.reverse(), 'owner'],
    ['duplicate entries', 'order', ({ items }) => void items.push(items[0]!), 'owner'],
    [
      'entries with changed numbers',
      'entry',
      ({ items }) => {
        const [a, b] = [items[1]!.entry, items[2]!.entry]
        items[1]!.entry = b
        items[2]!.entry = a
      },
      'owner',
    ],
    [
      'a changed content',
      'content',
      ({ items }) => {
        items[3]!.content = items[5]!.content
      },
      'owner',
    ],
    [
      'a content that was taken out',
      'content-missing',
      ({ items }) => {
        items[3]!.content = 'erased'
      },
    ],
    [
      'a content that is falsely marked as purged',
      'content-missing',
      ({ items }) => {
        items[3]!.content = 'purged'
      },
      'owner',
    ],
    [
      'a content that is falsely marked as damaged',
      'content-missing',
      ({ items }) => {
        items[3]!.content = 'damaged'
      },
      'owner',
    ],
    ['an omitted erasure event', 'content-missing', hideErasure, 'owner'],
    [
      'another event in place of the erasure event',
      'removal',
      (draft) => {
        draft.removals[0] = { ...draft.items[1]!, kind: 'removal' }
      },
      'owner',
    ],
    [
      'a content that was withheld later',
      'signature',
      ({ items }) => {
        items[3]!.content = 'withheld'
      },
    ],
    [
      'items of another kind in between',
      'order',
      ({ items }) => {
        items[1]!.kind = 'removal'
      },
      'owner',
    ],
    [
      'another reason',
      'signature',
      (body) => {
        body.reason = 'for fun'
      },
    ],
    ['another time', 'signature', (body) => void body.at++],
    [
      'another exporter',
      'signature',
      (body) => {
        body.exporter = 'somebody'
      },
    ],
    [
      'a wrong root',
      'root',
      (body) => {
        body.note = signCheckpoint(owner, { size: 17, root: new Uint8Array(32), extensions: [] })
      },
      'owner',
    ],
    [
      'a changed checkpoint',
      'checkpoint',
      (body) => {
        body.note = body.note.replace('\n17\n', '\n18\n')
      },
    ],
    [
      'no checkpoint',
      'checkpoint',
      (body) => {
        body.note = ''
      },
      'owner',
    ],
    [
      'cosignatures that were taken out',
      'signature',
      (body) => {
        body.note = `${body.note.split('\n').slice(0, -2).join('\n')}\n`
      },
    ],
    ["another's signature", 'node', () => {}, 'stranger'],
    [
      "another's name",
      'node',
      (body) => {
        body.node = stranger.id
      },
      'stranger',
    ],
    ['an omitted earlier export', 'custody', ({ previous }) => void previous.pop(), 'owner'],
    ['reordered earlier exports', 'custody', ({ previous }) => void previous.reverse(), 'owner'],
    [
      'another event in place of an earlier export',
      'custody',
      (body) => {
        body.previous[0] = { ...body.items[1]!, kind: 'export' }
      },
      'owner',
    ],
    ['a changed export number', 'custody', (body) => void body.number++, 'owner'],
    [
      'a range beyond the checkpoint',
      'missing',
      (body) => {
        body.to = 99
      },
      'owner',
    ],
  ]
  it.each(bad)('AUD-3 fail verification after this tampering: %s', (_, code, change, signer) => {
    const by = signer === undefined ? undefined : { owner, stranger }[signer]
    const forged = alterExport(file(2), change, by)
    expect(() => verifyExport(forged)).toThrow(
      expect.objectContaining({
        code: code === 'content-missing' ? `audit/${code}` : `audit/export-${code}`,
      }),
    )
  })

  it('AUD-3 are rejected if they come from a different node than the verifier expects', () => {
    expect(() => verifyExport(file(0), stranger.id)).toThrow(
      expect.objectContaining({ code: 'audit/export-node' }),
    )
  })

  it('AUD-3 are rejected if truncated or extended', async () => {
    const whole = file(1)
    await fc.assert(
      fc.property(fc.nat(whole.byteLength - 1), (length) => {
        expect(() => verifyExport(whole.subarray(0, length))).toThrow(
          expect.objectContaining({ code: 'audit/export-truncated' }),
        )
      }),
      { numRuns: chooseCaseCount(50, 100) },
    )
    expect(() => verifyExport(Uint8Array.of(...whole, 0))).toThrow(
      expect.objectContaining({ code: 'audit/export-format' }),
    )
  })

  it('AUD-3 are rejected if any byte is changed', async () => {
    const whole = file(2)
    await fc.assert(
      fc.property(fc.nat(whole.byteLength - 1), fc.integer({ min: 1, max: 255 }), (at, by) => {
        const changed = Uint8Array.from(whole)
        changed[at]! ^= by
        expect(() => verifyExport(changed)).toThrow(
          expect.objectContaining({ code: expect.stringMatching(/^audit\/(export-|content-missing)/) }),
        )
      }),
      { numRuns: chooseCaseCount(100, 300) },
    )
  })

  it('AUD-2 prove which entries were purged, and under which retention rule', async () => {
    const purged = await logs.open('purged')
    const { exporter } = await setupExporter(purged)
    for (let i = 0; i < 40; i++) await purged.log.append(createSampleEvent(i, `s${i % 3}`))
    const first = purged.log.size() - 40
    const [result] = await purged.retention.purge(PURGE_ALL_PROFILE, 'EU')
    const { index } = (result as PurgeResult).receipt
    const proof = verifyExport(await exporter.make({ ...request, from: index, to: index + 1 }))
    expect(proof.removals).toMatchObject([
      { index, removal: { kind: 'purged', rule: 'old/all', count: 40, first, last: first + 39 } },
    ])
    // An export of purged entries includes their purge event.
    const gone = verifyExport(await exporter.make({ ...request, from: first + 3, to: first + 9 }))
    expect(gone.entries.map(({ event }) => event)).toEqual(Array.from({ length: 6 }, () => 'purged'))
    expect(gone.removals.map((removal) => removal.index)).toEqual([index])
    const summary = { index, kind: 'purged', because: 'old/all', count: 40, left: 0 }
    expect(await listRemovals(purged)).toMatchObject([summary])

    tamperWithDatabase(purged.database, "DELETE FROM audit_contents WHERE action = 'audit.exported'")
    const forged = await exporter.make({ ...request, from: index + 1 })
    expect(() => verifyExport(forged)).toThrow(
      expect.objectContaining({
        code: 'audit/content-missing',
        details: expect.objectContaining({ index: index + 1 }),
      }),
    )
  })

  it('AUD-3 fail verification if they include an entry whose content is damaged', async () => {
    const damaged = await logs.open('damaged')
    const { exporter } = await setupExporter(damaged)
    for (let i = 0; i < 4; i++) await damaged.log.append(createSampleEvent(i))
    tamperWithDatabase(
      damaged.database,
      "UPDATE audit_contents SET sealed = zeroblob(99) WHERE action = 'consent.used' AND idx % 4 = 1",
    )
    const made = await exporter.make(request)
    expect(() => verifyExport(made)).toThrow(
      expect.objectContaining({ code: 'audit/content-missing', message: expect.stringContaining('damaged') }),
    )
  })

  it.each([
    ['no reason', { reason: '' }, 'reason'],
    ['an overlong reason', { reason: 'x'.repeat(501) }, 'reason'],
    ['a range beyond the end of the log', { to: 99 }, 'range'],
    ['no entries', { from: 3, to: 3 }, 'range'],
  ])('AUD-3 are refused for a request with %s', async (_, change, code) => {
    const { exporter } = await setupExporter(fixture, owner)
    await expect(exporter.make({ ...request, ...change })).rejects.toMatchObject({
      code: `audit/export-${code}`,
    })
  })
})
