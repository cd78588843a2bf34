/** Walks every way back to a project in random order, on whole agents, against a model of what the volunteer picked. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ConsentView, TRIAL_CHOICES } from '@askee/client'
import { verifyConsentManifest } from '@askee/consent'
import type { Random } from '@askee/core'
import { chooseCaseCount, seededRandom } from '@askee/core/testing'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import { expect, it, onTestFinished } from 'vitest'
import { Neighborhood } from '../../../../cli/src/simulate/design/lost-computer.ts'

type Computer = Awaited<ReturnType<Neighborhood['start']>>

const NAME = 'Kitchen'
const LABEL = 'Spare laptop'
/** The values that the volunteer picks from. Every invitation asks for at least the first. */
const STEPS = {
  cpuPercentMax: [100, 50, 10],
  ramMbMax: [2048, 512, 300],
  storageGbMax: [10, 1],
  bandwidthMbpsMax: [10, 2],
  maxDurationHours: [8, 1],
  lifetimeMs: [2 * DAY, DAY, HOUR],
  maxRenewals: [3, 1, 0],
}
type Term = keyof typeof STEPS
type Terms = Record<Term, number>
const TERMS = Object.keys(STEPS) as Term[]
const FIELDS: Readonly<Record<Term, string>> = {
  cpuPercentMax: 'cpu_percent_max',
  ramMbMax: 'ram_mb_max',
  storageGbMax: 'storage_gb_max',
  bandwidthMbpsMax: 'bandwidth_mbps_max',
  maxDurationHours: 'max_duration_hours',
  lifetimeMs: 'lifetime_ms',
  maxRenewals: 'max_renewals',
}

class Walk {
  readonly #computers: Neighborhood
  readonly #random: Random
  readonly #project: Computer
  #volunteer: Computer
  #folder = 'first'
  #link = ''
  #consent = ''
  /** What the volunteer has picked so far. */
  #picked: Partial<Terms> = {}
  /** The terms that the volunteer last agreed to, with the duration that follows a trial. */
  #agreed: Terms | undefined

  constructor(computers: Neighborhood, seed: number, project: Computer, volunteer: Computer) {
    this.#computers = computers
    this.#random = seededRandom(seed)
    this.#project = project
    this.#volunteer = volunteer
  }

  readonly ways: Readonly<Record<string, () => Promise<void>>> = {
    'new invitation': async () => {
      const { link } = await this.#project.client.createInvitation({
        purpose: 'A survey',
        kinds: ['scientific-compute'],
        ramMbMax: this.#pick([2048, 4096]),
        lifetimeMs: this.#pick([2 * DAY, 3 * DAY]),
        validForMs: 360 * DAY,
      })
      this.#link = link
      await this.#open(link)
    },
    'reopened link': () => this.#open(this.#link),
    'declined link': async () => {
      const { client } = this.#volunteer
      const { id } = await client.join(this.#link)
      await client.review(id, this.#pickTerms())
      await client.refuseConsent(id, 'by mistake')
      await this.#agree((await client.reopenInvitation(id)).id)
    },
    'help again': async () => {
      const { client } = this.#volunteer
      await client.revoke(this.#consent, 'enough', true)
      await this.#agree((await client.reopenInvitation(this.#consent)).id)
    },
    trial: async () => {
      const { client } = this.#volunteer
      await client.revokeAll('enough')
      const { id } = await client.join(this.#link)
      const picks = this.#pickTerms()
      await this.#review(id, picks)
      await client.startTrial(id, (await client.review(id, { ...picks, ...TRIAL_CHOICES })).textDigest)
      this.#consent = id
      this.#computers.skip(this.#pick([MINUTE, HOUR]))
      await this.#keepHelping()
      expect(await this.#readTerms(this.#consent)).toEqual(this.#agreed)
    },
    renewal: async () => {
      const { client } = this.#volunteer
      if ((await client.consent(this.#consent)).renewalsLeft === 0) return this.#keepHelping()
      const picks = this.#pick([{}, { ramMbMax: 300 }, { lifetimeMs: HOUR }, { maxRenewals: 0 }])
      Object.assign(this.#picked, picks)
      Object.assign(this.#agreed ?? {}, picks)
      await this.#assertNotWider(await client.renew(this.#consent, picks))
    },
    expiry: async () => {
      this.#computers.skip(4 * DAY)
      await this.#keepHelping()
    },
    pairing: async () => {
      const { client } = this.#volunteer
      const { code } = await this.#project.client.startPairing({})
      const port = /\/tcp\/(\d+)\/p2p/.exec(this.#project.mesh.addresses().join())?.[1]
      await client.redeemPairingCode({ code: `${code}@127.0.0.1:${port}`, name: LABEL })
      expect((await client.pairing()).name).toBe(LABEL)
      await this.#open((await client.redeemPairingCode({ code: `${code}@127.0.0.1:${port}` })).link)
      // A pairing's invitation ends within an hour, so later steps need the lasting one.
      await this.#open(this.#link)
    },
    restart: async () => {
      await this.#computers.stop([this.#folder])
      this.#volunteer = await this.#computers.start(this.#folder)
      await this.#open(this.#link)
    },
    restore: async () => {
      await this.#volunteer.mesh.dial(this.#project.mesh.addresses()[0] as string)
      const { client } = this.#volunteer
      await expect
        .poll(async () => (await client.recoveryCode()).holders, { timeout: 30_000 })
        .not.toEqual([])
      const { code } = await client.recoveryCode()
      await this.#computers.stop([this.#folder])
      this.#computers.skip(HOUR)
      this.#folder += '+'
      this.#volunteer = await this.#computers.start(this.#folder)
      await this.#volunteer.client.restoreComputer({ code })
      expect((await this.#volunteer.client.pairing()).name).toBe(NAME)
      const [restored] = await this.#volunteer.client.consents('all')
      await this.#agree(restored?.id ?? assert.fail('no invitation was restored'))
    },
  }

  /** Takes each way twice, after a first agreement. */
  async run(): Promise<void> {
    await this.#volunteer.client.setMachineName({ name: NAME })
    const order = [...Object.keys(this.ways), ...Object.keys(this.ways)]
      .map((way) => ({ way, key: this.#random.below(1e9) }))
      .sort((a, b) => a.key - b.key)
    const taken: string[] = []
    for (const way of ['new invitation', ...order.map(({ way }) => way)]) {
      taken.push(way)
      this.#computers.skip(MINUTE)
      await this.ways[way]?.().catch((cause: unknown) => {
        throw new Error(`after ${taken.join(', ')}`, { cause })
      })
    }
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#random.below(values.length)] as T
  }

  #pickTerms(): Partial<Terms> {
    const percent = this.#agreed === undefined ? 70 : this.#pick([0, 0, 30])
    return Object.fromEntries(
      TERMS.flatMap((term) => (this.#random.below(100) < percent ? [[term, this.#pick(STEPS[term])]] : [])),
    )
  }

  async #open(link: string): Promise<void> {
    await this.#agree((await this.#volunteer.client.join(link)).id)
  }

  /** Checks that a review has what was picked or else what is asked, and that it marks exactly what is wider. */
  async #review(id: string, picks: Partial<Terms>): Promise<string> {
    const { client } = this.#volunteer
    const { textDigest, differences } = await client.review(id, picks)
    const { manifest } = await client.consent(id)
    const asked = readRequestedTerms(manifest ?? assert.fail('the invitation is not open'))
    Object.assign(this.#picked, picks)
    const expected = { ...asked, ...this.#picked }
    const wider = TERMS.filter((term) => expected[term] > (this.#agreed ?? expected)[term])
    const marked = (differences ?? []).flatMap(({ field, effect }) => (effect === 'wider' ? field : []))
    expect(marked.sort()).toEqual(wider.map((term) => FIELDS[term]).sort())
    this.#agreed = expected
    return textDigest
  }

  async #agree(id: string): Promise<void> {
    await this.#volunteer.client.agree(id, await this.#review(id, this.#pickTerms()))
    this.#consent = id
    expect(await this.#readTerms(id)).toEqual(this.#agreed)
  }

  async #keepHelping(): Promise<void> {
    const next = await this.#volunteer.client.continueConsent(this.#consent)
    await (next.live ? this.#assertNotWider(next) : this.#agree(next.id))
  }

  async #assertNotWider({ id }: ConsentView): Promise<void> {
    this.#consent = id
    const terms = await this.#readTerms(id)
    expect(TERMS.filter((term) => terms[term] > (this.#agreed?.[term] ?? 0))).toEqual([])
  }

  /** The terms of a consent, with the duration in its signed token. */
  async #readTerms(id: string): Promise<Terms> {
    const { client } = this.#volunteer
    const { limits, renewalsLeft } = await client.consent(id)
    const { minReputation: _, ...others } = limits
    const { exp, nbf } = readPayload(await client.consentToken(id))
    return { ...others, lifetimeMs: (exp - nbf) * 1000, maxRenewals: renewalsLeft }
  }
}

function readPayload(signed: string): { exp: number; nbf: number } {
  return JSON.parse(Buffer.from(signed.split('.')[1] ?? '', 'base64url').toString())
}

function readRequestedTerms(signed: string): Terms {
  const { permissions, lifetime, maxRenewals } = verifyConsentManifest(signed).manifest.terms
  const { maxDurationHours } = permissions.tasks
  return { ...permissions.resources, maxDurationHours, lifetimeMs: lifetime, maxRenewals }
}

it.for(Array.from({ length: chooseCaseCount(3, 100) }, (_, index) => index + 1))(
  'CON-6 no way back to a project widens what the volunteer picked (seed %i)',
  { timeout: 240_000 },
  async (seed) => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-choices-'))
    const computers = new Neighborhood(folder)
    onTestFinished(async () => {
      await computers.stop()
      rmSync(folder, { recursive: true, force: true })
    })
    await new Walk(computers, seed, await computers.start('project'), await computers.start('first')).run()
  },
)
