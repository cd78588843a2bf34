import { silentLogger, systemClock, systemRandom, systemTimers, type Timers } from '@askee/core'
import { createIdentity } from '@askee/keys'
import type { Vault } from '@askee/store'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  COMPLIANCE_PROFILES,
  type ComplianceProfile,
  checkCompliance,
  createAuditExporter,
  createRetentionService,
  listRemovals,
  verifyLog,
} from '../src/index.ts'
import { createEventLoopYielder, WORK_UNITS_PER_YIELD } from '../src/yielder.ts'
import { setupExporter } from './support/exports.ts'
import {
  createSampleEvent,
  type LogFixture,
  PURGE_ALL_PROFILE,
  SUBJECT_KEY,
  TestLogFolder,
} from './support/logs.ts'

/** Enough entries for several dozen event-loop turns. */
const ENTRIES = 600
const owner = createIdentity(systemRandom)
const realClockComponents = { clock: systemClock, timers: systemTimers, logger: silentLogger }
const gdpr = COMPLIANCE_PROFILES.get('gdpr') as ComplianceProfile
const hipaa = COMPLIANCE_PROFILES.get('hipaa') as ComplianceProfile

/** Counts how many event contents are decrypted in each event-loop turn. Decryption is the costliest step. */
class Meter {
  turns = 0
  maxPerTurn = 0
  #opened = 0
  readonly timers: Timers = {
    ...systemTimers,
    sleep: async (delay, signal) => {
      this.#endTurn()
      await systemTimers.sleep(delay, signal)
    },
  }

  watch(vault: Vault): () => void {
    const open = vault.open.bind(vault)
    vault.open = (...given) => {
      this.#opened++
      return open(...given)
    }
    return () => {
      vault.open = open
      this.#endTurn()
    }
  }

  #endTurn(): void {
    this.turns++
    this.maxPerTurn = Math.max(this.maxPerTurn, this.#opened)
    this.#opened = 0
  }
}

describe('a long scan of the audit log', () => {
  const logs = new TestLogFolder()
  let fixture: LogFixture

  beforeAll(async () => {
    fixture = await logs.open()
    await Promise.all(
      Array.from({ length: ENTRIES }, (_, i) => fixture.log.append(createSampleEvent(i, `s${i % 7}`))),
    )
  })
  afterAll(() => logs.close())

  const metered = async (work: (timers: Timers) => Promise<unknown>): Promise<Meter> => {
    const meter = new Meter()
    const end = meter.watch(fixture.vault)
    try {
      await work(meter.timers)
    } finally {
      end()
    }
    return meter
  }

  it.each<[string, (timers: Timers) => Promise<unknown>]>([
    ['verification', (timers) => verifyLog({ ...fixture, timers, origin: owner.id })],
    [
      'a check of maximum retention',
      (timers) =>
        checkCompliance({ ...fixture, timers }, PURGE_ALL_PROFILE, { now: Date.now() + 1e9, region: 'EU' }),
    ],
    [
      'a check of minimum retention',
      (timers) => checkCompliance({ ...fixture, timers }, hipaa, { now: Date.now(), region: 'EU' }),
    ],
    [
      'an export',
      async (timers) => {
        const { checkpointing } = await setupExporter(fixture, owner)
        const exporter = createAuditExporter({
          ...realClockComponents,
          ...fixture,
          timers,
          checkpointing,
          identity: owner,
        })
        await exporter.make({ reason: 'x', exporter: 'y', content: 'included' })
      },
    ],
    [
      'a purge',
      (timers) =>
        createRetentionService(
          { ...realClockComponents, ...fixture, timers },
          { subjectKey: SUBJECT_KEY },
        ).purge(PURGE_ALL_PROFILE, 'EU'),
    ],
    ['a list of removals', (timers) => listRemovals({ ...fixture, timers })],
  ])('AUD-2 yields to the event loop regularly: %s', async (_, work) => {
    const { turns, maxPerTurn } = await metered(work)
    // Each decryption costs at least one unit, and each content is decrypted at least once.
    expect(maxPerTurn).toBeLessThanOrEqual(WORK_UNITS_PER_YIELD)
    expect(turns).toBeGreaterThan((ENTRIES / WORK_UNITS_PER_YIELD) * 0.8)
  })

  it('AUD-1 includes events that are appended while it runs', async () => {
    const before = fixture.log.size()
    let written = 0
    const timers: Timers = {
      ...systemTimers,
      sleep: async (delay) => {
        await systemTimers.sleep(delay)
        if (written < 20) await fixture.log.append(createSampleEvent(written++, 'meanwhile'))
        if (written === 10) await fixture.retention.erase('meanwhile', 'asked for')
      },
    }
    const verified = await verifyLog({ ...fixture, timers, origin: owner.id })
    expect(verified).toMatchObject({ findings: [], entries: fixture.log.size() })
    expect(fixture.log.size()).toBeGreaterThan(before + 20)
  })

  it('AUD-1 stops when the abort signal fires', async () => {
    const end = new AbortController()
    let turns = 0
    const timers: Timers = {
      ...systemTimers,
      sleep: async (delay, signal) => {
        if (++turns === 3) end.abort(new Error('the agent stops'))
        await systemTimers.sleep(delay, signal)
      },
    }
    const { signal } = end
    await expect(verifyLog({ ...fixture, timers, signal, origin: owner.id })).rejects.toThrow(
      'the agent stops',
    )
    expect(turns).toBe(3)
    const ended = checkCompliance({ ...fixture, timers, signal }, gdpr, { now: Date.now(), region: 'EU' })
    await expect(ended).rejects.toThrow('the agent stops')
  })

  it('AUD-1 yields to the event loop each time it has done a fixed amount of work', async () => {
    let slept = 0
    const turns = createEventLoopYielder({ timers: { ...systemTimers, sleep: async () => void slept++ } })
    for (let i = 1; i < WORK_UNITS_PER_YIELD; i++) await turns.spend(1)
    expect(slept).toBe(0)
    await turns.spend(1)
    expect(slept).toBe(1)
    await turns.spend(10 * WORK_UNITS_PER_YIELD)
    expect(slept).toBe(2)
  })
})
