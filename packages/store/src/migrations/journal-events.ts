/** Migration 2 of the journal. */
import {
  type Digest,
  decode,
  digestToBytes,
  domainHash,
  fromHex,
  getOrInsert,
  type LeaseId,
  type NodeId,
  utf8,
} from '@askee/core'
import { z } from 'zod'
import type { Database } from '../database.ts'
import { putSnapshot } from './journal-records.ts'

interface Config {
  readonly f: number
  readonly count: number
  readonly engines?: string
}

interface Vote {
  readonly output: Digest
  readonly trap: string | null
  readonly fuel: string
}

/** The events that left something worth keeping. The others assigned or lost leases. */
type StoredEvent = { readonly now: number; readonly node: NodeId } & (
  | { type: 'offered'; engine?: string; slots: number; queue: number; replaces: unknown }
  | { type: 'departed' }
  | { type: 'committed'; document: Digest; commits: { lease: LeaseId; hash: Digest }[] }
  | {
      type: 'revealed'
      document: Digest
      reveals: { lease: LeaseId; vote: Vote; claim: Digest; nonce: string }[]
    }
  | { type: 'settled'; leases: LeaseId[] }
  | { type: 'cancelled'; reason: string }
)

/** A result that a node has revealed, with the digests of its signed documents. */
interface Answer {
  readonly lease: LeaseId
  readonly node: NodeId
  readonly engine: string | null
  readonly vote: Vote
  readonly commitment: Digest
  readonly receipt: Digest
  readonly matchesCommitment: boolean
}

const envelopeSchema = z.object({ body: z.instanceof(Uint8Array) })
const receiptsSchema = z.object({ receipts: z.array(z.object({ task: z.number(), lease: z.string() })) })

type History = ReturnType<typeof readHistory>

/**
 * Version 1 stored the events of each running campaign, and replayed them at every start. The workers' signed receipts say which
 * task each lease was for, so the votes can be counted again. Tasks without enough of them start over.
 */
export function migrateEventJournal(database: Database): void {
  const campaigns = database.prepare('SELECT id, config FROM campaigns WHERE snapshot IS NULL').all()
  for (const { id, config } of campaigns as { id: string; config: string }[])
    putSnapshot(database, id, countVotes(JSON.parse(config), readHistory(database, id)))
  database.exec('DROP TABLE events')
}

function readHistory(database: Database, campaign: string) {
  const history = {
    nodes: {} as Record<NodeId, { engine: string | null; present: boolean; accused: boolean }>,
    answers: new Map<number, Answer[]>(),
    settled: new Set<LeaseId>(),
    poolChangedAt: 0,
    cancelled: undefined as string | undefined,
  }
  const commitments = new Map<LeaseId, { hash: Digest; document: Digest }>()
  const selectDocument = database.prepare('SELECT document FROM documents WHERE campaign = ? AND digest = ?')

  function addAnswers({ node, document, reveals }: StoredEvent & { type: 'revealed' }): void {
    const bytes = selectDocument.pluck().get(campaign, document) as Uint8Array | undefined
    const tasks = bytes ? mapTasksByLease(Uint8Array.from(bytes)) : new Map()
    for (const { lease, vote, claim, nonce } of reveals) {
      const [task, committed] = [tasks.get(lease), commitments.get(lease)]
      if (task === undefined || committed === undefined) continue
      const answers = getOrInsert(history.answers, task, () => [])
      // A node that lost a lease may have been given the task again. It still has only one vote.
      if (answers.some((answer) => answer.node === node)) continue
      const matchesCommitment =
        committed.hash ===
        domainHash('askee/commit/1', digestToBytes(claim), fromHex(nonce), utf8(node), utf8(lease))
      const engine = history.nodes[node]?.engine ?? null
      answers.push({
        lease,
        node,
        engine,
        vote,
        commitment: committed.document,
        receipt: document,
        matchesCommitment,
      })
    }
  }

  function add(event: StoredEvent): void {
    if (event.type === 'offered') {
      const { type: _, replaces: __, now, node: id, engine = null, ...offer } = event
      const [slots, queue] = [Math.min(offer.slots, 64), Math.min(offer.queue, 256)]
      const load = {
        slots,
        queue,
        inFlight: 0,
        window: Math.min(slots + 1, queue),
        strikes: 0,
        backoffUntil: 0,
      }
      history.nodes[id] = { ...{ id, ...offer, ...load }, engine, present: true, accused: false }
      history.poolChangedAt = now
    } else if (event.type === 'departed') Object.assign(history.nodes[event.node] ?? {}, { present: false })
    else if (event.type === 'committed')
      for (const { lease, hash } of event.commits)
        getOrInsert(commitments, lease, () => ({ hash, document: event.document }))
    else if (event.type === 'revealed') addAnswers(event)
    else if (event.type === 'settled') for (const lease of event.leases) history.settled.add(lease)
    else if (event.type === 'cancelled') history.cancelled ??= event.reason
  }

  const rows = database.prepare('SELECT events FROM events WHERE campaign = ? ORDER BY sequence').pluck()
  for (const events of rows.iterate(campaign) as Iterable<string>) JSON.parse(events).forEach(add)
  return history
}

/** Reads a worker's signed receipts. The requester verified their signature before it stored them. */
function mapTasksByLease(document: Uint8Array): Map<string, number> {
  const { body } = decode(document, envelopeSchema, document.byteLength)
  return new Map(
    decode(body, receiptsSchema, body.byteLength).receipts.map(({ lease, task }) => [lease, task]),
  )
}

/** Returns the equal answers that decide a task: the only group of more than f, with two engines if the campaign needs them. */
function findMajority(answers: readonly Answer[], { f, engines }: Config): Answer[] {
  const valid = answers.filter(({ matchesCommitment }) => matchesCommitment)
  const groups = Map.groupBy(valid, ({ vote }) => [vote.output, vote.trap, vote.fuel].join())
  const [first = [], second] = [...groups.values()].filter((group) => group.length > f)
  const isDiverse = new Set(first.flatMap(({ engine }) => engine ?? [])).size > 1
  return second === undefined && (engines !== 'diverse' || isDiverse) ? first : []
}

/** Returns a campaign's state in the form in which version 1 stored that of an ended one. */
function countVotes(config: Config, { nodes, answers, settled, poolChangedAt, cancelled }: History) {
  const tasks: Record<number, object> = {}
  const accusations: object[] = []
  const credit: Record<NodeId, string> = {}
  const unsettled: Record<LeaseId, object> = {}
  let nextFresh = 0

  for (let task = 0; task < config.count; task++) {
    const given = answers.get(task) ?? []
    const majority = findMajority(given, config)
    const receipts = [...new Set(majority.map(({ receipt }) => receipt))]
    const agreed: Record<string, number> = {}
    for (const answer of given) {
      const { lease, node, engine, vote, commitment, receipt, matchesCommitment } = answer
      const isRight = majority.includes(answer)
      const isWrong = !isRight && (majority.length > 0 || !matchesCommitment)
      if (isRight) credit[node] = String(BigInt(credit[node] ?? 0) + BigInt(vote.fuel))
      if (isRight && engine !== null) agreed[engine] = (agreed[engine] ?? 0) + 1
      if (isWrong) {
        const [offence, against] = matchesCommitment ? ['wrong-result', receipts] : ['broken-commitment', []]
        accusations.push({ node, task, lease, offence, evidence: [commitment, receipt, ...against] })
        Object.assign(nodes[node] ?? {}, { accused: true })
      }
      const outcome = isRight ? 'accepted' : isWrong ? 'rejected' : 'cancelled'
      if (!settled.has(lease))
        unsettled[lease] = { node, outcome, credit: isRight ? vote.fuel : '0', receipt }
    }
    if (majority[0] === undefined && cancelled === undefined) continue
    const outcome = majority[0]
      ? { kind: 'accepted', vote: majority[0].vote, receipts }
      : { kind: 'undecidable', reason: `cancelled by its requester: ${cancelled}` }
    tasks[task] = { leases: [], replicas: given.length, stragglersUntil: null, outcome, agreed }
    nextFresh = task + 1
  }

  const isDecided = Object.keys(tasks).length === config.count
  const phase = cancelled !== undefined ? 'cancelled' : isDecided ? 'finished' : 'running'
  const campaign = { phase, cancelled, nextFresh, poolChangedAt, stuckSince: null }
  return { ...campaign, tasks, leases: {}, nodes, accusations, credit, unsettled }
}
