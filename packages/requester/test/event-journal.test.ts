import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { signReceipts } from '@askee/compute-protocol/documents'
import { computeResultCommitment, digestOfResultClaim } from '@askee/compute-protocol/result'
import { type CampaignId, digestOf, type Fuel, type LeaseId, type NodeId, toHex, utf8 } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { applyCoordinatorEvent } from '../src/coordinator/machine.ts'
import { type CoordinatorState, DEFAULT_COORDINATOR_POLICY } from '../src/coordinator/state/state.ts'
import { createJournal, type Journal } from '../src/journal/journal.ts'

/** A campaign report that the first release produced from the fixture journal. */
interface FixtureReport {
  readonly id: CampaignId
  readonly state: string
  readonly accused: readonly { readonly node: NodeId; readonly task: string; readonly offence: string }[]
  readonly credit: Readonly<Record<string, string>>
  readonly tasks: readonly ({ output: string; fuel: string; trap: null } | null)[]
}

const fixture = (name: string): Buffer => readFileSync(new URL(`fixtures/${name}`, import.meta.url))
const [over, running] = JSON.parse(fixture('event-journal.json').toString()) as [FixtureReport, FixtureReport]

let directory: string
let path: string
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'askee-journal-'))
  path = join(directory, 'journal.db')
  writeFileSync(path, gunzipSync(fixture('event-journal.db.gz')))
})
afterEach(() => rmSync(directory, { recursive: true }))

function opened<T>(use: (journal: Journal) => T): T {
  const database = openDatabase(path, JOURNAL_MIGRATIONS)
  try {
    return use(createJournal(database))
  } finally {
    database.close()
  }
}

function resultsOf(journal: Journal, id: CampaignId, state: CoordinatorState): FixtureReport['tasks'] {
  return state.tasks.map(({ outcome }) => {
    if (outcome?.kind !== 'accepted') return null
    const { output, fuel, trap } = outcome.vote
    return { output: Buffer.from(journal.blob(id, output)!).toString('hex'), fuel, trap: trap as null }
  })
}

describe('a journal of the first release', () => {
  it('STO-2 CMP-2 keeps every accepted result, credit and accusation when it is migrated', () => {
    for (let start = 0; start < 2; start++) {
      opened((journal) => {
        expect([...journal.load()].map(({ id }) => id)).toEqual([over.id, running.id])
        const finished = journal.state(over.id)
        expect(finished.phase).toBe('finished')
        expect(resultsOf(journal, over.id, finished)).toEqual(over.tasks)
        expect(finished.credit).toEqual(over.credit)

        const state = journal.state(running.id)
        const results = resultsOf(journal, running.id, state)
        for (const [index, result] of running.tasks.entries())
          if (result) expect(results[index]).toEqual(result)
        for (const [node, fuel] of Object.entries(running.credit)) {
          expect(BigInt(state.credit[node as NodeId]!)).toBeGreaterThanOrEqual(BigInt(fuel))
        }
        const accused = state.accusations.map(({ node, task, offence }) => ({
          node,
          task: `${running.id}/${task}`,
          offence,
        }))
        expect(accused).toEqual(expect.arrayContaining([...running.accused]))
        expect(new Set(accused.map(({ node }) => node))).toEqual(
          new Set(running.accused.map(({ node }) => node)),
        )
      })
    }
  })

  it('CMP-2 resumes by reassigning every task without a result', () => {
    const state = opened((journal) => journal.state(running.id))
    const open = state.tasks.flatMap(({ outcome }, index) => (outcome === null ? [index] : []))
    expect(state.phase).toBe('running')
    expect(open.length).toBeGreaterThan(0)
    expect(state.open).toBe(open.length)
    const given = new Set<number>()
    let now = state.poolChangedAt
    for (let round = 0; round < 40; round++) {
      now += 10_000
      const { effects } = applyCoordinatorEvent(state, { type: 'assign', now, entropy: String(now) })
      const leases = effects.filter((effect) => effect.type === 'assign')
      for (const { task } of leases) given.add(task)
      // Complete these, so that the nodes have capacity for the others.
      const failures = leases.map(({ lease, node }) => ({ lease, node, reason: 'fault/engine' }))
      applyCoordinatorEvent(state, { type: 'lost', now, losses: failures })
    }
    expect([...given].sort((a, b) => a - b)).toEqual(open)
  })
})

interface Answer {
  readonly worker: number
  readonly output?: string
  readonly engine?: string
  readonly breaksCommitment?: true
}

/** Writes a campaign of one task with f = 1 and these answers into the journal, and returns its migrated state. */
function migrate(answers: readonly Answer[], engines = 'any', last: object[] = []): CoordinatorState {
  const module = digestOf(utf8('module'))
  const campaign = digestOf(utf8('campaign')) as string as CampaignId
  const database = openDatabase(path, JOURNAL_MIGRATIONS.slice(0, 1))
  const config = { campaign, f: 1, count: 1, deadline: 1e9, minReputation: 0, wallTime: 1000, engines }
  database
    .prepare('INSERT INTO campaigns (id, manifest, config, submitted) VALUES (?, ?, ?, 0)')
    .run(campaign, new Uint8Array(1), JSON.stringify({ ...config, policy: DEFAULT_COORDINATOR_POLICY }))
  const events = answers.flatMap(({ worker, output = 'right', engine = 'v8', breaksCommitment }, i) => {
    const identity = createIdentity(seededRandom(worker))
    const [node, lease] = [identity.id as NodeId, String(i).repeat(32) as LeaseId]
    const result = { input: module, output: digestOf(utf8(output)), trap: null, fuel: 1n as Fuel }
    const nonce = new Uint8Array(32)
    const claim = digestOfResultClaim({ module, ...result })
    const document = signReceipts(identity, {
      ...{ v: 1, campaign, node, module, consent: campaign.slice(0, 32) },
      receipts: [{ task: 0, lease, nonce, ...result }],
    })
    database
      .prepare("INSERT INTO documents (campaign, digest, kind, document) VALUES (?, ?, 'receipts', ?)")
      .run(campaign, digestOf(document), document)
    const about = { now: 1, node, document: digestOf(document) }
    const vote = { output: result.output, trap: null, fuel: '1' }
    const hash = breaksCommitment ? module : computeResultCommitment(claim, nonce, node, lease)
    return [
      { type: 'offered', now: 1, node, engine, slots: 1, queue: 1, replaces: null },
      { type: 'committed', ...about, commits: [{ lease, hash }] },
      { type: 'revealed', ...about, reveals: [{ lease, vote, claim, nonce: toHex(nonce) }] },
    ]
  })
  database
    .prepare('INSERT INTO events (campaign, sequence, events) VALUES (?, 1, ?)')
    .run(campaign, JSON.stringify([...events, ...last]))
  database.close()
  return opened((journal) => journal.state(campaign))
}

describe('the votes in a journal of the first release', () => {
  const [a, b, c, d] = [{ worker: 1 }, { worker: 2 }, { worker: 3 }, { worker: 4 }]
  const wrong = { output: 'wrong' }

  it.each<[string, Answer[], string, string[]]>([
    ['two of one node', [a, a], 'any', ['cancelled']],
    ['two majorities', [a, b, { ...c, ...wrong }, { ...d, ...wrong }], 'any', Array(4).fill('cancelled')],
    ['a broken commitment', [a, { ...b, breaksCommitment: true }], 'any', ['cancelled', 'rejected']],
    ['one engine of two', [a, b], 'diverse', ['cancelled', 'cancelled']],
  ])('CMP-2 decide nothing with %s', (_, answers, engines, settlements) => {
    const { phase, tasks, credit, unsettled } = migrate(answers, engines)
    expect([phase, tasks[0]?.status, credit]).toEqual(['running', 'open', {}])
    expect(Object.values(unsettled).map(({ outcome }) => outcome)).toEqual(settlements)
  })

  it('CMP-2 decide with a majority, and accuse the node that it outvoted', () => {
    const settled = { type: 'settled', now: 2, leases: ['0'.repeat(32)] }
    const state = migrate([a, { ...b, ...wrong }, { ...c, engine: 'wasmtime' }], 'diverse', [settled])
    expect(state).toMatchObject({
      phase: 'finished',
      tasks: [{ outcome: { vote: { output: digestOf(utf8('right')) } }, agreed: { v8: 1, wasmtime: 1 } }],
      accusations: [{ lease: '1'.repeat(32), offence: 'wrong-result' }],
    })
    expect(Object.values(state.nodes).filter(({ accused }) => accused)).toHaveLength(1)
    expect(Object.values(state.unsettled).map(({ outcome }) => outcome)).toEqual(['rejected', 'accepted'])
  })

  it('CMP-2 leave a cancelled campaign cancelled', () => {
    expect(migrate([a], 'any', [{ type: 'cancelled', now: 2, reason: 'enough' }])).toMatchObject({
      phase: 'cancelled',
      cancelled: 'enough',
      tasks: [{ status: 'undecidable' }],
    })
  })
})
