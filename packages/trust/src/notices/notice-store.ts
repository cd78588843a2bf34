import {
  type Clock,
  confirmedTime,
  errorText,
  getOrInsert,
  ListenerSet,
  type Logger,
  type NodeId,
} from '@askee/core'
import type { TrustStore } from '../api.ts'
import { isNoticeCurrent, type NoticeEntry, noticeIdOf, verifyNotice, type ZoneNotice } from './notice.ts'

/** How many notices are stored of this node, of each followed requester, and of all other issuers together. */
export const NOTICE_QUOTA = 512

/** This node's relation to the issuer of a notice. */
export type NoticeSource = 'own' | 'followed' | 'fleet' | 'other'

export interface NoticeStoreComponents {
  readonly self: NodeId
  readonly trust: TrustStore
  /** Returns the requesters that the policy of this node's fleet names. */
  readonly fleet: () => readonly NodeId[]
  readonly clock: Pick<Clock, 'now'>
  readonly logger: Logger
}

/**
 * Merges zone notices and applies them to the trust store. One followed requester can put a node on probation. All other issuers
 * together count as a single observer that can only have a node watched, so new identities gain an attacker nothing.
 */
export class NoticeStore {
  readonly added = new ListenerSet<[ZoneNotice]>()
  readonly #components: NoticeStoreComponents
  readonly #ids = new Set<string>()
  /** The notices that share a quota, newest first. */
  readonly #groups = new Map<NodeId | 'other', ZoneNotice[]>()
  readonly #byNode = new Map<NodeId, Map<ZoneNotice, NoticeEntry>>()
  #following = new Map<NodeId, 'followed' | 'fleet'>()

  constructor(components: NoticeStoreComponents) {
    this.#components = components
  }

  /** The requesters whose notices quarantine a node here. */
  get following(): ReadonlyMap<NodeId, 'followed' | 'fleet'> {
    return this.#following
  }

  /** Reads the stored notices. The trust store must have started. */
  load(): void {
    this.#following = this.#readFollowing()
    this.#rebuild(this.#components.trust.notices.all().map(verifyNotice))
  }

  /** Drops expired notices, and applies changes of the followed requesters. Returns the newly followed ones. */
  refresh(): NodeId[] {
    const before = this.#following
    this.#following = this.#readFollowing()
    const added = [...this.#following.keys()].filter((issuer) => !before.has(issuer))
    if (added.length > 0 || before.size !== this.#following.size) this.#rebuild(this.list())
    const now = confirmedTime(this.#components.clock)
    for (const notice of this.list()) if (notice.until <= now) this.#remove(notice)
    return added
  }

  /**
   * Merges a notice, and returns whether it was new and is now stored.
   * @throws AskeeError `codec/*`, `signature/*`
   */
  add(bytes: Uint8Array): boolean {
    if (this.#ids.has(noticeIdOf(bytes))) return false
    const notice = verifyNotice(bytes)
    if (!isNoticeCurrent(notice, this.#components.clock.now()) || !this.#insert(notice)) return false
    this.added.emit(notice)
    return true
  }

  sourceOf(issuer: NodeId): NoticeSource {
    return issuer === this.#components.self ? 'own' : (this.#following.get(issuer) ?? 'other')
  }

  /** All notices: this node's own, then those of followed requesters, then the others. */
  list(): ZoneNotice[] {
    const keys = [this.#components.self, ...this.#following.keys(), 'other' as const]
    return [...new Set([...keys, ...this.#groups.keys()])].flatMap((key) => this.#groups.get(key) ?? [])
  }

  /** The unexpired entries about one node. */
  about(node: NodeId): (NoticeEntry & Pick<ZoneNotice, 'issuer' | 'at'>)[] {
    const now = this.#components.clock.now()
    const entries = [...(this.#byNode.get(node) ?? [])].map(([{ issuer, at }, entry]) => ({
      ...entry,
      issuer,
      at,
    }))
    return entries.filter(({ until }) => now < until)
  }

  #readFollowing(): Map<NodeId, 'followed' | 'fleet'> {
    const { self, trust, fleet } = this.#components
    const following = new Map<NodeId, 'followed' | 'fleet'>()
    for (const issuer of trust.notices.followed.all()) following.set(issuer, 'followed')
    for (const issuer of fleet()) following.set(issuer, 'fleet')
    following.delete(self)
    return following
  }

  #rebuild(notices: readonly ZoneNotice[]): void {
    const { trust } = this.#components
    for (const index of [this.#ids, this.#groups, this.#byNode, trust.watched]) index.clear()
    trust.setFollowed(new Set(this.#following.keys()))
    for (const notice of notices) {
      if (this.sourceOf(notice.issuer) === 'other') this.#write('delete', notice)
      this.#insert(notice)
    }
  }

  #groupOf({ issuer }: ZoneNotice): ZoneNotice[] {
    return getOrInsert(this.#groups, this.sourceOf(issuer) === 'other' ? 'other' : issuer, () => [])
  }

  /** A full group retains its newest notices, so its content does not depend on the order of arrival. */
  #insert(notice: ZoneNotice): boolean {
    const { self, trust } = this.#components
    const { id, issuer, at } = notice
    const group = this.#groupOf(notice)
    const older = group.findIndex((other) => other.at < at || (other.at === at && other.id < id))
    if (older === -1 && group.length >= NOTICE_QUOTA) return false
    group.splice(older === -1 ? group.length : older, 0, notice)
    this.#ids.add(id)
    // Unknown peers must not be able to cause disk writes.
    if (this.sourceOf(issuer) !== 'other') this.#write('put', notice)
    // A requester that is excluded here, for example because its keys seem stolen, cannot exclude others. A mere notice
    // does not count, or one followed requester could silence the rest.
    const isBinding = this.#following.has(issuer) && (trust.mayWork(issuer) || trust.onProbation.has(issuer))
    for (const entry of notice.entries) {
      const { node, until } = entry
      getOrInsert(this.#byNode, node, () => new Map()).set(notice, entry)
      trust.watched.add(node)
      if (isBinding && node !== self) trust.putOnProbation(node, { issuer, at, until })
    }
    for (const evicted of group.slice(NOTICE_QUOTA)) this.#remove(evicted)
    return true
  }

  #remove(notice: ZoneNotice): void {
    const group = this.#groupOf(notice)
    group.splice(group.lastIndexOf(notice), 1)
    this.#ids.delete(notice.id)
    if (this.sourceOf(notice.issuer) !== 'other') this.#write('delete', notice)
    for (const { node } of notice.entries) {
      const entries = this.#byNode.get(node)
      entries?.delete(notice)
      if (entries?.size !== 0) continue
      this.#byNode.delete(node)
      this.#components.trust.watched.delete(node)
    }
  }

  /** On a full disk the notice still applies, and peers supply it again after a restart. */
  #write(operation: 'put' | 'delete', notice: ZoneNotice): void {
    try {
      this.#components.trust.notices[operation](notice)
    } catch (error) {
      this.#components.logger.warn({ error: errorText(error) }, 'a zone notice could not be written')
    }
  }
}
