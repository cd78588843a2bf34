import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { leafHash, verifyAuditCheckpoint, verifyInclusion } from '@askee/audit'
import { fromHex } from '@askee/core'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { askee, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture, grantTestConsent, type InProcessAgent } from '../../fixtures/mesh.ts'

const mesh = new AgentMeshFixture()
const DATA = ['--data', join(mesh.directory, 'worker')]
let worker: InProcessAgent
/** The id of the worker's only consent. */
let consent: string
beforeAll(async () => {
  const requester = await mesh.host('requester')
  worker = await mesh.host('worker', requester.addresses)
  await grantTestConsent(worker, requester)
  consent = (await worker.client.consents())[0]?.id as string
})
afterAll(() => mesh.stop())

describe('askee audit', () => {
  it('AUD-1 shows, verifies and proves audit events', async () => {
    const audit = (...args: string[]) => runAskeeInReusedProcess(['audit', ...args, ...DATA])
    const json = async (...args: string[]) => JSON.parse((await audit(...args, '--json')).stdout)

    const page = await json('log', '--about', consent)
    expect(page.entries.map(({ action }: { action: string }) => action)).toContain('consent.granted')
    expect((await json('log', '--limit', '1')).before).toBe(page.size - 1)
    const text = await audit('log')
    expect(text.stdout).toContain('consent.granted')
    expect((await audit('log', '--limit', '0')).code).toBe(2)

    const { index } = page.entries[0]
    const proof = await json('prove', String(index))
    const checkpoint = verifyAuditCheckpoint(proof.note)
    expect(checkpoint).toMatchObject({ origin: worker.node, size: proof.size })
    const leaf = leafHash(fromHex(proof.entry))
    expect(verifyInclusion(leaf, index, proof.size, proof.hashes.map(fromHex), checkpoint.root)).toBe(true)
    expect((await audit('prove', '4711')).code).toBe(6)

    expect(await json('verify')).toMatchObject({ entries: page.size, findings: [], alarms: [] })
    const verified = await askee(['audit', 'verify', ...DATA])
    expect(verified).toMatchObject({ code: 0, stdout: expect.stringContaining('nothing was changed') })
  })

  it('AUD-2 checks compliance, purges old events, places legal holds and erases the data of a subject', async () => {
    const audit = (...args: string[]) => runAskeeInReusedProcess(['audit', ...args, ...DATA, '--json'])
    const json = async (...args: string[]) => JSON.parse((await audit(...args)).stdout)

    const checked = await audit('compliance', '--profile', 'gdpr')
    expect(checked.code).toBe(0)
    expect(JSON.parse(checked.stdout)).toMatchObject({ profiles: [{ id: 'gdpr', findings: [] }], holds: 0 })
    const { stdout } = await runAskeeInReusedProcess(['audit', 'compliance', ...DATA])
    expect(stdout).toMatch(/checked +erasure: done within 30 days.*not checked +health data.*no verdict/s)
    expect(stdout).not.toContain('violation')
    expect((await audit('compliance', '--profile', 'ISO 1')).stderr).toMatch(/^askee: --profile: expected a/)
    expect((await audit('compliance', '--profile', 'iso')).code).toBe(6)
    expect(await json('purge', '--profile', 'gdpr')).toEqual([])

    const { hold } = await json('hold', consent, '--reason', 'case 12')
    expect(await json('erase', consent, '--reason', 'asked for')).toMatchObject({
      error: { code: 'audit/legal-hold' },
    })
    await json('release', consent, '--hold', String(hold), '--reason', 'closed')
    const erased = await json('erase', consent, '--reason', 'asked for')
    expect(erased.contents).toBeGreaterThan(1)
    const [removal] = await json('removals')
    expect(removal).toMatchObject({
      index: erased.receipt.index,
      kind: 'erased',
      count: erased.contents,
      left: 0,
    })
    const proof = join(mesh.directory, 'proof.askee')
    expect(await audit('export', proof, '--removal', '0', '--reason', 'x')).toMatchObject({ code: 2 })
    await json('export', proof, '--removal', String(removal.index), '--reason', 'the person wants to see it')
    const proven = JSON.parse(
      (await runAskeeInReusedProcess(['audit', 'verify-export', proof, '--json'])).stdout,
    )
    expect(proven).toMatchObject({
      valid: true,
      removals: [{ index: removal.index, count: erased.contents }],
    })
    expect((await askee(['audit', 'verify-export', proof])).stdout).toMatch(
      /^erased +the contents of \d+ entries/m,
    )
    // HIPAA forbids this for six years.
    const early = await audit('compliance', '--profile', 'hipaa')
    expect(early.code).toBe(1)
    expect(JSON.parse(early.stdout).profiles[0].findings[0].code).toBe('compliance/gone-too-early')
    expect(await json('verify')).toMatchObject({ findings: [], contents: { erased: erased.contents } })
  })

  it('AUD-3 exports a file that can be verified without an agent', async () => {
    await grantTestConsent(worker, worker)
    const file = join(mesh.directory, 'log.askee')
    const make = () =>
      runAskeeInReusedProcess([
        'audit',
        'export',
        file,
        '--reason',
        'asked for by a court',
        ...DATA,
        '--json',
      ])
    const made = JSON.parse((await make()).stdout)
    const again = await make()
    expect(again).toMatchObject({ code: 2, stderr: expect.stringContaining('it already exists') })
    await worker.stop()

    const verify = (...args: string[]) => runAskeeInReusedProcess(['audit', 'verify-export', file, ...args])
    const verified = JSON.parse((await verify('--node', worker.node, '--json', '--entries')).stdout)
    // The first export was the proof of erasure.
    expect(verified).toMatchObject({ valid: true, node: worker.node, number: 2, digest: made.digest })
    expect(verified.entries.map(({ action }: { action: string }) => action)).toContain('consent.granted')
    expect((await verify()).stdout).toContain('nothing was changed')

    const bytes = readFileSync(file)
    bytes[bytes.byteLength >> 1]! ^= 1
    writeFileSync(file, bytes)
    const refused = await verify('--json')
    expect(refused.code).toBe(1)
    expect(JSON.parse(refused.stdout).error.code).toMatch(/^audit\/export-/)
  })
})
