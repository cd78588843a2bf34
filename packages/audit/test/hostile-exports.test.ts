import { concat, digestOf, encode, systemRandom } from '@askee/core'
import { createIdentity, signDocument } from '@askee/keys'
import { afterEach, describe, expect, it } from 'vitest'
import { composeLogEntry } from '../src/entry.ts'
import { EXPORT_MAGIC_BYTES, EXPORT_SIGNATURE_DOMAIN, encodeExportFilePart } from '../src/export/format.ts'
import { leafHash, signCheckpoint, verifyExport } from '../src/index.ts'
import { hashInteriorNode } from '../src/merkle.ts'
import { setupExporter } from './support/exports.ts'
import { createSampleEvent, TestLogFolder } from './support/logs.ts'

let logs = new TestLogFolder()
afterEach(async () => {
  await logs.close()
  logs = new TestLogFolder()
})

const forger = createIdentity(systemRandom)

/** Builds a validly signed export of one entry of an invented log. */
function forged(event: Parameters<typeof composeLogEntry>[0], index: number): Uint8Array {
  const { entry, content } = composeLogEntry(event, 1, systemRandom.bytes(16))
  // Any hash can stand for the earlier entries.
  const before = systemRandom.bytes(32)
  const root = hashInteriorNode(before, leafHash(entry))
  const item = { kind: 'entry', index, entry, proof: [before], content }
  const begin = concat(EXPORT_MAGIC_BYTES, encodeExportFilePart('item', encode(item)))
  const body = {
    ...{ v: 2, node: forger.id, exporter: 'x', reason: 'x', at: 1, from: index, to: index + 1, number: 1 },
    note: signCheckpoint(forger, { size: index + 1, root, extensions: [] }),
    items: digestOf(begin),
  }
  return concat(begin, encodeExportFilePart('end', signDocument(forger, EXPORT_SIGNATURE_DOMAIN, body)))
}

describe('a malicious export', () => {
  it('AUD-3 cannot make the verifier allocate memory by listing huge entry indexes', () => {
    const index = 2 ** 49
    const positions = '500000000000000-500000000000499'
    const [first, last] = positions.split('-').map(Number)
    const event = {
      action: 'audit.erased' as const,
      subject: 'audit-retention',
      outcome: 'done' as const,
      content: { request: 0, count: 500, first: first as number, last: last as number, positions },
    }
    const { removals, entries } = verifyExport(forged(event, index), forger.id)
    expect([removals.length, entries.length]).toEqual([1, 1])
  })

  it('AUD-3 is rejected with an error code when an item is deeply nested', () => {
    for (const byte of [0x81, 0xa1, 0xd8]) {
      const deep = encodeExportFilePart('item', new Uint8Array(20_000).fill(byte))
      const whole = forged(createSampleEvent(1), 2)
      const file = concat(EXPORT_MAGIC_BYTES, deep, whole.subarray(EXPORT_MAGIC_BYTES.byteLength))
      expect(() => verifyExport(file)).toThrow(expect.objectContaining({ code: 'audit/export-format' }))
    }
  })
})

describe('an export while an alarm is open', () => {
  it('AUD-3 AUD-1 contains the entries that a checkpoint covered before the alarm', async () => {
    const fixture = await logs.open()
    const { owner, checkpointing, standing, exporter } = await setupExporter(fixture)
    await fixture.log.append(createSampleEvent(1))
    const request = { reason: 'who was it', exporter: 'the owner', content: 'included' as const }
    const { log, size } = checkpointing.sign()
    const note = signCheckpoint(owner, { log, size: size + 5, root: new Uint8Array(32), extensions: [] })
    expect(standing.judge(note, forger.id)).toBe(false)
    await fixture.log.append(createSampleEvent(2))
    const verified = verifyExport(await exporter.make(request), owner.id)
    expect(verified).toMatchObject({ from: 0, to: size, checkpoint: { size } })
    // No new checkpoint was signed, since a second root for a witnessed size would be fork evidence.
    expect(checkpointing.latest()?.size).toBe(size)
    await expect(exporter.make({ ...request, to: size + 1 })).rejects.toMatchObject({
      code: 'audit/export-held',
      message: expect.stringContaining(`--to ${size}`),
    })
    // The previous export is unsigned and reported as unproven. An export after acceptance lists them all.
    const second = verifyExport(await exporter.make({ ...request, to: 1 }), owner.id)
    expect(second).toMatchObject({ to: 1, number: 2, unproven: 1, previous: [] })
    await standing.accept('it was I')
    const third = verifyExport(await exporter.make(request), owner.id)
    expect(third).toMatchObject({ number: 3, unproven: 0 })
    expect(third.previous.map(({ number }) => number)).toEqual([1, 2])
  })

  it('AUD-3 is refused if one of its entries was purged or erased after the last checkpoint', async () => {
    const fixture = await logs.open()
    const { owner, checkpointing, standing, exporter } = await setupExporter(fixture)
    for (const [i, subject] of ['stays', 'before', 'after', 'stays'].entries()) {
      await fixture.log.append(createSampleEvent(i, subject))
    }
    await fixture.retention.erase('before', 'asked for')
    const request = { reason: 'who was it', exporter: 'the owner', content: 'included' as const }
    const { log, size } = checkpointing.sign()
    const note = signCheckpoint(owner, { log, size: size + 5, root: new Uint8Array(32), extensions: [] })
    expect(standing.judge(note, forger.id)).toBe(false)
    await fixture.retention.erase('after', 'asked for')
    await expect(exporter.make(request)).rejects.toMatchObject({
      code: 'audit/export-held',
      message: expect.stringMatching(/^entry 3 was erased .*--without-content.*askee audit accept/),
      details: { index: 3 },
    })
    // An erasure from before the alarm can still be proven, as can the entries around it.
    const part = verifyExport(await exporter.make({ ...request, from: 1, to: 3 }), owner.id)
    expect(part.entries.map(({ event }) => (typeof event === 'string' ? event : 'readable'))).toEqual([
      'readable',
      'erased',
    ])
    verifyExport(await exporter.make({ ...request, content: 'withheld' }), owner.id)
    await standing.accept('it was I')
    const whole = verifyExport(await exporter.make({ ...request, to: size }), owner.id)
    expect(whole.entries[3]?.event).toBe('erased')
  })
})
