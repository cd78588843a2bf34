import { type Application, invitationKeyOf, isInvitationProof } from '@askee/compute-protocol/admission'
import {
  AskeeError,
  BoundedMap,
  type Digest,
  digestOf,
  errorText,
  ListenerSet,
  type NodeId,
  type Timestamp,
  utf8,
} from '@askee/core'
import { HOUR } from '@askee/core/units'
import type { Database } from '@askee/store'
import type {
  Admission,
  AdmissionMode,
  AdmissionPolicy,
  AdmissionStatus,
  Member,
  MemberChange,
  MoveHandler,
  PersonalityClaim,
  PrivateInvitation,
  ReplacementOutcome,
  Standing,
} from '../api.ts'
import type { RequesterComponents } from '../components.ts'
import { type ApplicantName, updateApplicantName } from './applicant-name.ts'
import {
  applyDecision,
  asApplicant,
  imposedStatus,
  isOnlyForgotten,
  isOnlyPublicMember,
  type MemberRecord,
} from './member.ts'
import { StandingMover } from './standing-mover.ts'
import { AdmissionStore } from './store.ts'

/** Any peer can apply, so applicants are held only in memory. One that is evicted applies again. */
const MAX_APPLICANTS = 10_000
/** Limits the records that the holders of an invitation without a limit can create. */
const MAX_MEMBERS = 100_000
/** How long a machine's report that it has stopped counts. The machine repeats it at least once an hour. */
const STOP_REPORT_LIFETIME = 2 * HOUR
/** Reports quote a host's name, so other text does not count as one. */
const HOST_NAME = /^[\w.-]+$/

type Components = Pick<
  RequesterComponents,
  | 'clock'
  | 'identity'
  | 'logger'
  | 'verifyFleetCertificate'
  | 'verifyPersonality'
  | 'restrictions'
  | 'checkPublicInvitation'
  | 'listVolunteers'
>

interface Applicant extends ApplicantName {
  readonly seen: Timestamp
  /** Why the invitation that it presented did not admit it. */
  readonly refusal: 'invitation-ended' | 'invitation-full' | undefined
  /** Whether it presented a site's invitation. It may then work only as a part of that site. */
  readonly isOfSite: boolean
  /** The process that reported that it has stopped. Another copy of the node may still work. */
  readonly stop: { readonly instance: string; readonly at: Timestamp } | undefined
}

/** Stores the researcher's decisions and the volunteers' credentials. While it is closed, it admits no node. */
export class AdmissionRegistry implements Admission {
  readonly #components: Components
  readonly #defaultMode: AdmissionMode
  readonly #runningModes: () => readonly AdmissionMode[]
  readonly #applicants = new BoundedMap<NodeId, Applicant>(MAX_APPLICANTS)
  /** The nodes whose last application could not be stored. Without a record, they would be listed with a newcomer's standing. */
  readonly #unstored = new BoundedMap<NodeId, true>(MAX_APPLICANTS)
  readonly #listeners = new ListenerSet<[NodeId | undefined]>((error) =>
    this.#components.logger.warn({ error: errorText(error) }, 'a listener of admission changes failed'),
  )
  readonly #deletions = new ListenerSet<[node: NodeId, site: NodeId]>()
  readonly #mover: StandingMover
  #store: AdmissionStore | null = null
  #fleetRoot: Digest | null = null

  /** @param runningModes returns the mode of each running campaign */
  constructor(
    components: Components,
    defaultMode: AdmissionMode,
    runningModes: () => readonly AdmissionMode[],
  ) {
    this.#components = components
    this.#defaultMode = defaultMode
    this.#runningModes = runningModes
    this.#mover = new StandingMover({
      clock: components.clock,
      store: () => this.#opened(),
      recordOf: (node) => this.#recordOf(node),
    })
  }

  open(database: Database): void {
    const { listVolunteers, clock } = this.#components
    this.#store = new AdmissionStore(database)
    if (listVolunteers) this.#store.adoptVolunteers(listVolunteers, clock.now())
    this.#readFleetRoot()
  }

  close(): void {
    this.#store = null
  }

  get mode(): AdmissionMode {
    return this.#store === null ? 'approved' : (this.#store.policy.mode ?? this.#defaultMode)
  }

  policy(): AdmissionPolicy {
    return this.#opened().policy
  }

  setPolicy(change: Partial<AdmissionPolicy>): void {
    const policy = { ...this.policy(), ...change }
    this.assertUsable(policy.mode, policy.fleet)
    this.#opened().write(['policy', '', policy])
    this.#readFleetRoot()
    this.#listeners.emit(undefined)
  }

  /** @throws AskeeError `admission/no-fleet` */
  assertUsable(mode: AdmissionMode | null | undefined, fleet = this.policy().fleet): void {
    if (mode !== 'fleet' || fleet !== null) return
    const text = 'no fleet is named. Give root.pem from its folder: askee volunteers admit --fleet-root FILE'
    throw new AskeeError('admission/no-fleet', text)
  }

  addInvitation(invitation: PrivateInvitation): void {
    const store = this.#opened()
    const record = { ...invitation, number: store.invitations.size + 1, machines: 0 }
    store.write(['invitation', invitationKeyOf(invitation.secret), record])
    if (invitation.site !== undefined) {
      const { id: site, label } = invitation.site
      const isOwn = invitation.isOwn || undefined
      store.write([
        'member',
        site,
        { ...this.#recordOf(site), site, label, invitation: invitation.id, isOwn },
      ])
    }
    this.#listeners.emit(undefined)
  }

  withdrawInvitation(id: string): void {
    const store = this.#opened()
    for (const [key, record] of store.invitations) {
      if (record.id !== id) continue
      store.write(['invitation', key, { ...record, secret: null }])
      this.#listeners.emit(undefined)
    }
  }

  invitations(includesExpired = false): ReturnType<Admission['invitations']> {
    const now = this.#components.clock.now()
    return [...this.#opened().invitations.values()].flatMap(({ secret, number: _, ...invitation }) =>
      secret !== null && (includesExpired || now < invitation.until) ? [invitation] : [],
    )
  }

  change(named: NodeId, { decision, label, isOwn }: MemberChange): void {
    const node = this.siteOf(named) ?? named
    const store = this.#opened()
    const before = this.#recordOf(node)
    if (before.successor !== undefined)
      throw new AskeeError(
        'admission/retired',
        this.isTransferred(node)
          ? `${node} is retired: you moved its membership to ${this.holderOf(node)}`
          : `${node} is retired: its membership moved to ${before.successor}. It moves back when the volunteer agrees again on the retired computer`,
      )
    const record: MemberRecord = {
      ...(decision === undefined ? before : applyDecision(before, decision, store.invitations.size)),
      ...(label !== undefined && { label: label ?? undefined }),
      ...(isOwn !== undefined && { isOwn }),
    }
    store.write(['member', node, record])
    if (record.isForgotten) this.#applicants.delete(node)
    this.#listeners.emit(record.site === undefined ? node : undefined)
  }

  transfer(former: NodeId, node: NodeId): void {
    const retired = this.#mover.transfer(former, node)
    for (const changed of [retired, node]) this.#listeners.emit(changed)
  }

  holderOf(node: NodeId): NodeId {
    return this.#mover.holderOf(node)
  }

  isTransferred(node: NodeId): boolean {
    return this.#mover.isTransferred(node)
  }

  isDisputed(node: NodeId): boolean {
    return this.#store?.members.get(node)?.isDisputed === true && this.statusOf(node) === 'waiting'
  }

  siteOf(node: NodeId): NodeId | undefined {
    return this.#store?.members.get(node)?.site
  }

  /** The machine on which a site's node reports that it runs. */
  hostOf(node: NodeId): string | undefined {
    const { site, name = '' } = this.#store?.members.get(node) ?? {}
    return site !== undefined && HOST_NAME.test(name) ? name : undefined
  }

  /** Deletes the records of the sites' nodes that are gone. One that returns presents its invitation again. */
  pruneSiteNodes(isGone: (node: NodeId) => boolean): void {
    const store = this.#opened()
    // An excluded node shows the researcher which site has a fault.
    const isNeeded = (node: NodeId) => !isGone(node) || this.#components.restrictions?.restriction(node)
    const gone = [...store.members].filter(([node, { site }]) => site && site !== node && !isNeeded(node))
    for (const [node, { site }] of gone) {
      this.#deletions.emit(node, site as NodeId)
      this.#applicants.delete(node)
    }
    if (gone.length > 0) store.delete(gone.map(([node]) => node))
  }

  onSiteNodeDeleted(listener: (node: NodeId, site: NodeId) => void): () => void {
    return this.#deletions.add(listener)
  }

  /** Checks a volunteer's credentials, stores those that are valid, and returns whether it is admitted. */
  apply(node: NodeId, application: Application): AdmissionStatus {
    this.#unstored.set(node, true)
    const status = this.#apply(node, application)
    this.#unstored.delete(node)
    return status
  }

  #apply(node: NodeId, application: Application): AdmissionStatus {
    const { name, invitations, certificate, instance, isStopped, personality } = application
    const store = this.#opened()
    const seen = this.#components.clock.now()
    let stop = this.#applicants.get(node)?.stop
    if (isStopped || stop?.instance === instance) stop = isStopped ? { instance, at: seen } : undefined
    // Before the invitations, so that a restored machine takes no second place.
    const claim = personality === null ? undefined : this.#readPersonality(node, personality)
    const isOfSite = invitations.some(({ key }) => store.invitations.get(key)?.site !== undefined)
    const named = updateApplicantName(
      { ...this.#applicants.get(node), name: this.#recordOf(node).name },
      { name, instance, at: seen },
      this.#components.restrictions?.restriction(node)?.status === 'suspected',
    )
    const applicant = { ...named, seen, refusal: undefined, isOfSite, stop }
    this.#applicants.set(node, applicant)
    const { decision, successor } = store.members.get(node) ?? {}
    // An open project takes a forgotten machine that returns for a newcomer.
    if (this.mode === 'anyone' && isOnlyForgotten(store.members.get(node)))
      store.write(['member', node, asApplicant(this.#recordOf(node))])
    if (decision !== 'blocked' && successor === undefined) {
      if (certificate !== null) this.#certify(node, certificate)
      const refusals = invitations.map((invitation) => this.#redeem(node, invitation))
      const publicRefusal = isOfSite ? undefined : this.redeemPublic(node, invitations)
      this.#applicants.set(node, { ...applicant, refusal: refusals.findLast(Boolean) ?? publicRefusal })
      const record = store.members.get(node)
      if (record !== undefined && !isOnlyPublicMember(record) && record.name !== applicant.name)
        store.write(['member', node, { ...record, name: applicant.name }])
    }
    if (claim !== undefined) this.#mover.bind(claim, store.members.get(node))
    const status = this.#overallStatus(node, this.#modes())
    if (status === 'admitted' && named.name === undefined && stop === undefined) this.#applicants.delete(node)
    return status
  }

  identify(claim: PersonalityClaim, previous?: PersonalityClaim): void {
    const retired = this.#mover.move(claim, previous)
    if (retired !== undefined) for (const node of [retired, claim.node]) this.#listeners.emit(node)
  }

  recordGreeting(claim: PersonalityClaim, previous: PersonalityClaim): void {
    this.#mover.bind(previous, this.#recordOf(previous.node))
    // The node is asked to apply again, which it does only if it still has a consent.
    this.#listeners.emit(claim.node)
  }

  replacePersonality(
    former: PersonalityClaim,
    next: PersonalityClaim,
    previous?: PersonalityClaim,
  ): ReplacementOutcome {
    const repeated = this.#mover.answerRepetition(former, next)
    if (repeated !== undefined) return repeated
    this.identify(former, previous)
    const outcome = this.#mover.replace(former, next, previous)
    // The change triggers a backup.
    if (outcome !== 'refused') this.#listeners.emit(former.node)
    return outcome
  }

  setMoveHandler(handler: MoveHandler): void {
    this.#mover.moveOthers = handler
  }

  /** The nodes that had this node's standing before, their totals, and the node that has it now if this one is retired. */
  lineageOf(node: NodeId): Pick<MemberRecord, 'predecessors' | 'inherited' | 'successor'> {
    return this.#store?.members.get(node) ?? {}
  }

  /** @param isStopped whether the machine has stopped itself; default: whether any copy of it reported that recently */
  standingOf(node: NodeId, modes = this.#modes(), isStopped = this.#hasStopped(node)): Standing {
    if (this.#store?.members.get(node)?.successor !== undefined) return { status: 'retired', until: null }
    const status = this.#overallStatus(node, modes)
    if (status !== 'admitted') return { status, until: null }
    const restriction = this.#components.restrictions?.restriction(node)
    // A copy also raises impostor alarms, which its own report explains better.
    if (isStopped && restriction?.status !== 'quarantined' && restriction?.status !== 'isolated')
      return { status: 'stopped', until: null }
    if (restriction === undefined) return { status, until: null }
    return { status: restriction.status, until: restriction.until && Math.ceil(restriction.until) }
  }

  members(others: Iterable<NodeId> = [], includesForgotten = false): Member[] {
    const { members } = this.#opened()
    const modes = this.#modes()
    const listed = members.entries().flatMap(([node, record]) => (isOnlyPublicMember(record) ? [] : [node]))
    return [...new Set([...listed, ...this.#applicants.keys(), ...others])].flatMap((node) => {
      if (this.#unstored.has(node) && !members.has(node)) return []
      const { name, label, decision, invitation, created, isForgotten, isDisputed, successor, site } =
        this.#recordOf(node)
      if (successor !== undefined || (isForgotten && !includesForgotten && !this.#applicants.has(node)))
        return []
      const [status, isOwn] = [this.#overallStatus(node, modes), this.isOwn(node)]
      const seen = this.#applicants.get(node)?.seen ?? created
      const standing = this.standingOf(node, modes)
      return {
        node,
        status,
        standing,
        name,
        label,
        decision,
        invitation,
        isOwn,
        seen,
        ...(isDisputed && { isDisputed }),
        ...(site && { site, host: this.hostOf(node) }),
      }
    })
  }

  statusOf(node: NodeId, mode = this.mode): AdmissionStatus {
    if (this.#store === null) return 'waiting'
    const record = this.#decisiveRecordOf(node)
    const imposed = imposedStatus(record)
    if (imposed !== undefined) return imposed
    const applicant = this.#applicants.get(node)
    if (record === undefined && applicant?.isOfSite) return applicant.refusal ?? 'invitation-needed'
    switch (mode) {
      case 'anyone':
        return 'admitted'
      case 'approved':
        return 'waiting'
      case 'fleet':
        return this.#isInFleet(record) ? 'admitted' : 'fleet-only'
      case 'any-invitation':
      case 'invited':
        if (record?.invitation !== undefined) return 'admitted'
        if (record?.isPublicMember && mode === 'any-invitation') return 'admitted'
        return applicant?.refusal ?? 'invitation-needed'
    }
  }

  isOwn(node: NodeId): boolean {
    const record = this.#decisiveRecordOf(node)
    return (imposedStatus(record) ?? 'admitted') === 'admitted' && (record?.isOwn ?? this.#isInFleet(record))
  }

  /** Whether the researcher has decided that the node's word alone does not count. */
  isDisowned(node: NodeId): boolean {
    const record = this.#decisiveRecordOf(node)
    return record?.isOwn === false || record?.decision === 'removed' || record?.decision === 'blocked'
  }

  onChange(listener: (node: NodeId | undefined) => void): () => void {
    return this.#listeners.add(listener)
  }

  /** The record of the node's site, or else its own. */
  #decisiveRecordOf(node: NodeId): MemberRecord | undefined {
    return this.#store?.members.get(this.siteOf(node) ?? node)
  }

  #hasStopped(node: NodeId): boolean {
    const at = this.#applicants.get(node)?.stop?.at
    return at !== undefined && this.#components.clock.now() < at + STOP_REPORT_LIFETIME
  }

  /** Applies the announcement in an application. @throws AskeeError `codec/*`, `signature/*` */
  #readPersonality(node: NodeId, announcement: Uint8Array): PersonalityClaim | undefined {
    const [claim, previous] = this.#components.verifyPersonality?.(announcement) ?? []
    if (claim?.node !== node) return undefined
    this.identify(claim, previous)
    return claim
  }

  /** The modes that matter now: those of the running campaigns, or else the project's. */
  #modes(): AdmissionMode[] {
    const running = new Set(this.#runningModes())
    return running.size === 0 ? [this.mode] : [...running]
  }

  #overallStatus(node: NodeId, modes: readonly AdmissionMode[]): AdmissionStatus {
    const statuses = modes.map((mode) => this.statusOf(node, mode))
    return statuses.includes('admitted') ? 'admitted' : (statuses[0] as AdmissionStatus)
  }

  /** Lets the node join with a private invitation. Returns the reason if the invitation exists but is used up or has ended. */
  #redeem(node: NodeId, { key, proof }: Application['invitations'][number]): Applicant['refusal'] {
    const { clock, identity } = this.#components
    const store = this.#opened()
    const invitation = store.invitations.get(key)
    if (invitation === undefined) return undefined
    const { id, secret, until, number, machines, maxMachines, isOwn, site } = invitation
    if (secret === null || clock.now() >= until) return 'invitation-ended'
    if (!isInvitationProof(proof, secret, identity.id, node)) return undefined
    if (site !== undefined) {
      // A machine that already has a record remains a separate member.
      if (store.members.has(node)) return undefined
      if (store.members.size >= MAX_MEMBERS) return 'invitation-full'
      store.write(['member', node, { created: clock.now(), site: site.id }])
      this.#listeners.emit(node)
      return undefined
    }
    if (this.siteOf(node) !== undefined) return undefined
    const record = asApplicant(this.#recordOf(node))
    // A member uses a second invitation only to become the researcher's own.
    const isNeeded = record.invitation === undefined || (isOwn && record.isOwn === undefined)
    if (!isNeeded || number <= (record.removedAfter ?? 0)) return undefined
    if (machines >= (maxMachines ?? MAX_MEMBERS)) return 'invitation-full'
    store.write(['member', node, { ...record, invitation: id, isOwn: record.isOwn ?? (isOwn || undefined) }])
    this.#listeners.emit(node)
    return undefined
  }

  redeemPublic(node: NodeId, presented: Application['invitations'] = []): Applicant['refusal'] {
    if (![this.mode, ...this.#modes()].some((mode) => mode === 'any-invitation' || mode === 'anyone'))
      return undefined
    const store = this.#opened()
    const stored = this.#recordOf(node)
    const record = isOnlyForgotten(stored) ? asApplicant(stored) : stored
    const isBarred = (imposedStatus(record) ?? 'admitted') !== 'admitted'
    if (record.isPublicMember || record.site || isBarred) return undefined
    const state = this.#components.checkPublicInvitation?.(node, presented)
    if (state !== 'valid') return state && 'invitation-ended'
    if (store.members.size >= MAX_MEMBERS) store.evictPublicMembers(this.#components.listVolunteers?.() ?? [])
    if (store.members.size >= MAX_MEMBERS) return 'invitation-full'
    store.write(['member', node, { ...record, name: undefined, isPublicMember: true }])
    return undefined
  }

  #certify(node: NodeId, certificate: string): void {
    const { clock, verifyFleetCertificate } = this.#components
    const [{ fleet }, root] = [this.policy(), this.#fleetRoot]
    if (fleet === null || root === null) return
    const until = verifyFleetCertificate?.(certificate, { root: fleet, node, now: clock.now() })
    const record = this.#recordOf(node)
    if (until === undefined || (record.fleet?.root === root && record.fleet.until >= until)) return
    this.#opened().write(['member', node, { ...record, fleet: { root, until } }])
  }

  #isInFleet(record: MemberRecord | undefined): boolean {
    return record?.fleet?.root === this.#fleetRoot && this.#components.clock.now() < record.fleet.until
  }

  #readFleetRoot(): void {
    const { fleet } = this.policy()
    this.#fleetRoot = fleet === null ? null : digestOf(utf8(fleet))
  }

  /** The node's stored record, or a new one. A public membership lasts for years, so it alone stores no name. */
  #recordOf(node: NodeId): MemberRecord {
    const stored = this.#opened().members.get(node)
    if (stored !== undefined && !isOnlyPublicMember(stored)) return stored
    return { created: this.#components.clock.now(), ...stored, name: this.#applicants.get(node)?.name }
  }

  #opened(): AdmissionStore {
    if (this.#store === null) throw new AskeeError('compute/stopped', 'the requester is not started')
    return this.#store
  }
}
