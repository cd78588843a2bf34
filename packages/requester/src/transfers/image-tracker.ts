import {
  IMAGE_TICKET_LIFETIME,
  imageSourcesRequestSchema,
  MAX_SOURCES_PER_RESPONSE,
  signImageAccessTicket,
} from '@askee/compute-protocol/image-sources'
import { sharedImageOf } from '@askee/compute-protocol/shared-image'
import { AskeeError, getOrInsert, type NodeId, type Random } from '@askee/core'
import type { z } from 'zod'
import type { Campaign } from '../campaigns/campaign.ts'
import { handleForRegistered, type RequesterContext } from '../context.ts'
import { isActiveWorker } from './campaign-blocks.ts'

/** How many volunteers download from the requester. It sends the shared data at most this often, unless sources fail. */
const SEEDS = 16
/** How many volunteers are considered for one response. */
const SAMPLE = 4 * MAX_SOURCES_PER_RESPONSE

/** The volunteers that fetch one campaign's shared data. Each method takes constant time on average. */
class Swarm {
  /** The volunteers in order of arrival. */
  readonly #nodes: NodeId[] = []
  /** How many chunks each volunteer still lacks. */
  readonly #missing = new Map<NodeId, number>()
  readonly #seeds = new Set<NodeId>()
  #nextSeed = 0
  readonly #isActive: (node: NodeId) => boolean

  constructor(isActive: (node: NodeId) => boolean) {
    this.#isActive = isActive
  }

  get hasDependents(): boolean {
    return this.#nodes.length > this.#nextSeed
  }

  /** Records how many chunks a volunteer lacks. Returns the previous number, or undefined if the volunteer is new. */
  report(node: NodeId, missing: number): number | undefined {
    const before = this.#missing.get(node)
    if (before === undefined) this.#nodes.push(node)
    this.#missing.set(node, Math.min(missing, before ?? missing))
    return before
  }

  isComplete(node: NodeId): boolean {
    return this.#missing.get(node) === 0
  }

  /** The seeds are the earliest volunteers that still work. */
  isSeed(node: NodeId): boolean {
    for (const seed of this.#seeds) if (!this.#isActive(seed)) this.#seeds.delete(seed)
    while (this.#seeds.size < SEEDS && this.hasDependents) {
      const next = this.#nodes[this.#nextSeed++] as NodeId
      if (this.#isActive(next)) this.#seeds.add(next)
    }
    return this.#seeds.has(node)
  }

  /**
   * The sources for the newest volunteer: those that arrived half as late. Chunks thus flow from the seeds through a tree of
   * logarithmic depth, in which a volunteer passes on about two copies.
   */
  parentsOfNewest(): NodeId[] {
    const start = Math.max(0, Math.floor((this.#nodes.length - 1 - SEEDS) / 2))
    return this.#nodes.slice(start, start + SAMPLE).filter(this.#isActive)
  }

  /** A random sample of volunteers, those with the most chunks first. */
  sample(random: Random): NodeId[] {
    const nodes = this.#nodes
    const start = random.below(nodes.length)
    const missingOf = (node: NodeId): number => this.#missing.get(node) ?? 0
    return Array.from(
      { length: Math.min(nodes.length, SAMPLE) },
      (_, i) => nodes[(start + i) % nodes.length] as NodeId,
    )
      .filter(this.#isActive)
      .sort((a, b) => missingOf(a) - missingOf(b))
  }
}

/**
 * Introduces the volunteers of a campaign to each other, so that they can exchange its shared data and its program.
 * @param onSource called when a volunteer first asks for a campaign's sources, and so becomes one
 * @returns a function that unregisters the handlers
 */
export function registerImageTracker(
  ctx: RequesterContext,
  onSource: (campaign: Campaign, node: NodeId) => void,
): () => void {
  const { identity, clock, random, transfers, find } = ctx
  const swarms = { 'shared-data': new WeakMap<Campaign, Swarm>(), program: new WeakMap<Campaign, Swarm>() }
  const respond = (
    from: NodeId,
    question: z.output<typeof imageSourcesRequestSchema>,
    kind: keyof typeof swarms = 'shared-data',
  ) => {
    const campaign = find(question.campaign)
    const now = clock.now()
    const hasData = campaign && (kind === 'program' || sharedImageOf(campaign.signed.manifest))
    if (!hasData || !isActiveWorker(ctx, campaign, from))
      throw new AskeeError('compute/not-registered', 'the computer does not work for a job with such data')
    const create = () => new Swarm((node) => isActiveWorker(ctx, campaign, node))
    const swarm = getOrInsert(swarms[kind], campaign, create)
    const before = swarm.report(from, question.missing)
    if (before === undefined) onSource(campaign, from)
    // A download can take hours, during which the campaign has not stalled.
    const subject = { peer: from, direction: 'upload', kind } as const
    const isAdvancing = kind === 'program' ? question.missing > 0 : question.missing < (before ?? 0)
    if (isAdvancing) {
      transfers.recordActivity(campaign, subject)
      ctx.history.recordTransfer(campaign, subject, kind, 0)
    }
    if (question.missing === 0) transfers.end(campaign, subject, kind)
    const seed = kind === 'program' || swarm.isSeed(from)
    const candidates = before === undefined && !seed ? swarm.parentsOfNewest() : swarm.sample(random)
    const sources = candidates
      .filter((node) => node !== from && (kind !== 'program' || swarm.isComplete(node)))
      .slice(0, MAX_SOURCES_PER_RESPONSE)
    const ticket = {
      campaign: question.campaign,
      node: from,
      expires: Math.floor(now + IMAGE_TICKET_LIFETIME),
    }
    return {
      ticket: signImageAccessTicket(identity, ticket),
      sources,
      seed,
      forward: kind === 'program' || swarm.hasDependents,
    }
  }
  const closers = [
    handleForRegistered(ctx, 'directedSources', imageSourcesRequestSchema, respond),
    handleForRegistered(ctx, 'programSources', imageSourcesRequestSchema, (from, question) =>
      respond(from, question, 'program'),
    ),
  ]
  return () => {
    for (const close of closers) close()
  }
}
