import {
  AskeeError,
  type Clock,
  errorText,
  type GossipMessage,
  type GossipVerdict,
  getAuthorRateLimit,
  type Logger,
  type NodeId,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import type { GossipSub, GossipsubMessage, Message, TopicValidatorResult } from '@libp2p/gossipsub'
import { MAX_GOSSIP_BYTES } from './defaults.ts'
import { PeerRateLimiter } from './limits.ts'

/** gossipsub internals that are not part of its public interface. */
type GossipSubInternals = GossipSub & {
  getScore(peer: string): number
  reportMessageValidationResult(id: string, source: string, result: TopicValidatorResult): void
}

/** Publishes, validates and delivers messages on the declared gossip topics. */
export class GossipTopicService {
  readonly #topics: ReadonlyMap<TopicName, TopicRules>
  readonly #logger: Logger
  readonly #self: NodeId
  readonly #listeners = new Map<TopicName, Set<(message: GossipMessage) => void>>()
  readonly #authors = new Map<TopicName, PeerRateLimiter>()
  #pubsub: GossipSubInternals | undefined

  constructor(self: NodeId, topics: ReadonlyMap<TopicName, TopicRules>, clock: Clock, logger: Logger) {
    this.#self = self
    this.#topics = topics
    this.#logger = logger
    for (const [topic, rules] of topics) {
      const { maxBytes } = rules
      const bucket = getAuthorRateLimit(rules)
      if (bucket !== undefined) this.#authors.set(topic, new PeerRateLimiter(bucket, clock))
      if (maxBytes > MAX_GOSSIP_BYTES) {
        const message = `${topic}: expected messages of at most ${MAX_GOSSIP_BYTES} bytes, the rules allow ${maxBytes}`
        throw new AskeeError('mesh/too-large', message)
      }
    }
  }

  /** Subscribes to every declared topic, even without local listeners, because a node relays all topics that it declares. */
  start(pubsub: GossipSub): void {
    this.#pubsub = pubsub as GossipSubInternals
    pubsub.addEventListener('gossipsub:message', (event) => void this.#receive(event.detail))
    for (const topic of this.#topics.keys()) pubsub.subscribe(topic)
  }

  stop(): void {
    this.#pubsub = undefined
  }

  score(peer: NodeId): number {
    return this.#pubsub?.getScore(peer) ?? 0
  }

  subscribe(topic: TopicName, listener: (message: GossipMessage) => void): () => void {
    this.#rules(topic)
    const listeners = this.#listeners.get(topic) ?? new Set()
    this.#listeners.set(topic, listeners.add(listener))
    return () => listeners.delete(listener)
  }

  async publish(topic: TopicName, body: Uint8Array): Promise<void> {
    const rules = this.#rules(topic)
    if (body.byteLength > rules.maxBytes) {
      const text = `expected at most ${rules.maxBytes} bytes, received ${body.byteLength}`
      throw new AskeeError('mesh/too-large', text)
    }
    const message: GossipMessage = { from: this.#self, body: Uint8Array.from(body) }
    if (!this.#isInRate(topic, this.#self)) {
      throw new AskeeError('mesh/rate-limited', `the rules of ${topic} allow no more messages now`)
    }
    const verdict = await validateMessage(rules, message)
    if (verdict === 'reject')
      throw new AskeeError('mesh/refused', `the rules of ${topic} refuse this message`)
    if (verdict === 'ignore') return
    await this.#pubsub?.publish(topic, message.body)
    this.#deliver(topic, message)
  }

  async #receive({ msg, msgId, propagationSource }: GossipsubMessage): Promise<void> {
    const topic = msg.topic as TopicName
    const verdict = await this.#verdict(topic, msg)
    const source = propagationSource.toString()
    this.#pubsub?.reportMessageValidationResult(msgId, source, verdict as TopicValidatorResult)
    if (verdict === 'accept' && msg.type === 'signed') {
      this.#deliver(topic, { from: msg.from.toString() as NodeId, body: new Uint8Array(msg.data) })
    }
  }

  async #verdict(topic: TopicName, msg: Message): Promise<GossipVerdict> {
    const rules = this.#topics.get(topic)
    if (rules === undefined || msg.type !== 'signed' || msg.data.byteLength > rules.maxBytes) return 'reject'
    const from = msg.from.toString() as NodeId
    // Do not penalize the forwarding peer: this may be the first of the author's messages that it saw.
    if (!this.#isInRate(topic, from)) return 'ignore'
    return validateMessage(rules, { from, body: new Uint8Array(msg.data) })
  }

  #isInRate(topic: TopicName, author: NodeId): boolean {
    return this.#authors.get(topic)?.take(author) ?? true
  }

  #deliver(topic: TopicName, message: GossipMessage): void {
    for (const listener of this.#listeners.get(topic) ?? []) {
      try {
        listener(message)
      } catch (error) {
        this.#logger.error({ topic, error: errorText(error) }, 'a topic listener failed')
      }
    }
  }

  #rules(topic: TopicName): TopicRules {
    const rules = this.#topics.get(topic)
    if (rules === undefined) throw new AskeeError('mesh/unknown-topic', `${topic} was not declared`)
    return rules
  }
}

/** Runs the topic's validator and treats an exception as "reject". gossipsub would treat it as "ignore". */
async function validateMessage(rules: TopicRules, message: GossipMessage): Promise<GossipVerdict> {
  try {
    return await rules.validate(message)
  } catch {
    return 'reject'
  }
}
