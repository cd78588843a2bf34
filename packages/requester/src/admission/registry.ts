import { type Application, invitationKeyOf, proveInvitation } from '@askee/compute-protocol/admission'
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
import type { Database } from '@askee/store'
import type {
  Admission,
  AdmissionMode,
  AdmissionPolicy,
  AdmissionStatus,
  Member,
  MemberChange,
  PrivateInvitation,
} from '../api.ts'
import type { RequesterComponents } from '../components.ts'
import { AdmissionStore, type MemberRecord } from './store.ts'

/** Any peer can apply, so applicants are held only in memory. One that is evicted applies again. */
const MAX_APPLICANTS = 10_000
/** Limits the records that the holders of an invitation without a limit can create. */
const MAX_MEMBERS = 100_000

type Components = Pick<RequesterComponents, 'clock' | 'identity' | 'logger' | 'verifyFleetCertificate'>

interface Applicant {
  readonly name: string | undefined
  readonly seen: Timestamp
  /** Why the invitation that it presented did not admit it. */
  readonly refusal: 'invitation-ended' | 'invitation-full' | undefined
}

/** Stores the researcher's decisions and the volunteers' credentials. While it is closed, it admits no node. */
export class AdmissionRegistry implements Admission {
  readonly #components: Components
  readonly #runningModes: () => readonly AdmissionMode[]
  readonly #applicants = new BoundedMap<NodeId, Applicant>(MAX_APPLICANTS)
  readonly #listeners = new ListenerSet<[NodeId | undefined]>((error) =>
    this.#components.logger.warn({ error: errorText(error) }, 'a listener of admission changes failed'),
  )
  #store: AdmissionStore | null = null
  #fleetRoot: Digest | null = null

  /** @param runningModes returns the mode of each running campaign */
  constructor(components: Components, runningModes: () => readonly AdmissionMode[]) {
    this.#components = components
    this.#runningModes = runningModes
  }

  open(database: Database): void {
    this.#store = new AdmissionStore(database)
    this.#readFleetRoot()
  }

  close(): void {
    this.#store = null
  }

  /** The project's mode. */
  get mode(): AdmissionMode {
    return this.#store === null ? 'approved' : (this.#store.policy.mode ?? 'anyone')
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

  invitations(): ReturnType<Admission['invitations']> {
    const now = this.#components.clock.now()
    return [...this.#opened().invitations.values()].flatMap(({ secret, number: _, ...invitation }) =>
      secret !== null && now < invitation.until ? [invitation] : [],
    )
  }

  change(node: NodeId, { decision, label, isOwn }: MemberChange): void {
    const store = this.#opened()
    const record: MemberRecord = {
      ...this.#recordOf(node),
      ...(decision !== undefined && { decision: decision ?? undefined }),
      ...(decision === 'removed' && {
        invitation: undefined,
        isOwn: undefined,
        removedAfter: store.invitations.size,
      }),
      ...(label !== undefined && { label: label ?? undefined }),
      ...(isOwn !== undefined && { isOwn }),
    }
    store.write(['member', node, record])
    this.#listeners.emit(node)
  }

  /** Checks a volunteer's credentials, stores those that are valid, and returns whether it is admitted. */
  apply(node: NodeId, { name, invitations, certificate }: Application): AdmissionStatus {
    const store = this.#opened()
    const applicant = { name: name ?? undefined, seen: this.#components.clock.now(), refusal: undefined }
    this.#applicants.set(node, applicant)
    if (store.members.get(node)?.decision !== 'blocked') {
      if (certificate !== null) this.#certify(node, certificate)
      const refusals = invitations.map((invitation) => this.#redeem(node, invitation))
      this.#applicants.set(node, { ...applicant, refusal: refusals.findLast(Boolean) })
      const record = store.members.get(node)
      if (record !== undefined && record.name !== applicant.name)
        store.write(['member', node, { ...record, name: applicant.name }])
    }
    const status = this.#overallStatus(node, this.#modes())
    if (status === 'admitted' && name === null) this.#applicants.delete(node)
    return status
  }

  members(others: Iterable<NodeId> = []): Member[] {
    const { members } = this.#opened()
    const modes = this.#modes()
    return Array.from(new Set([...members.keys(), ...this.#applicants.keys(), ...others]), (node) => {
      const { name, label, decision, invitation, created } = this.#recordOf(node)
      const [status, isOwn] = [this.#overallStatus(node, modes), this.isOwn(node)]
      const seen = this.#applicants.get(node)?.seen ?? created
      return { node, status, name, label, decision, invitation, isOwn, seen }
    })
  }

  statusOf(node: NodeId, mode = this.mode): AdmissionStatus {
    if (this.#store === null) return 'waiting'
    const record = this.#store.members.get(node)
    if (record?.decision !== undefined) return record.decision === 'approved' ? 'admitted' : record.decision
    switch (mode) {
      case 'anyone':
        return 'admitted'
      case 'approved':
        return 'waiting'
      case 'fleet':
        return this.#isInFleet(record) ? 'admitted' : 'fleet-only'
      case 'invited':
        if (record?.invitation !== undefined) return 'admitted'
        return this.#applicants.get(node)?.refusal ?? 'invitation-needed'
    }
  }

  isOwn(node: NodeId): boolean {
    const record = this.#store?.members.get(node)
    return !this.isDisowned(node) && (record?.isOwn ?? this.#isInFleet(record))
  }

  /** Whether the researcher has decided that the node's word alone does not count. */
  isDisowned(node: NodeId): boolean {
    const record = this.#store?.members.get(node)
    return record?.isOwn === false || record?.decision === 'removed' || record?.decision === 'blocked'
  }

  onChange(listener: (node: NodeId | undefined) => void): () => void {
    return this.#listeners.add(listener)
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
    const { id, secret, until, number, machines, maxMachines, isOwn } = invitation
    if (secret === null || clock.now() >= until) return 'invitation-ended'
    // Digests are compared, so that the time of the comparison reveals nothing about the proof.
    if (digestOf(utf8(proof)) !== digestOf(utf8(proveInvitation(secret, identity.id, node)))) return undefined
    const record = this.#recordOf(node)
    // A member uses a second invitation only to become the researcher's own.
    const isNeeded = record.invitation === undefined || (isOwn && record.isOwn === undefined)
    if (!isNeeded || number <= (record.removedAfter ?? 0)) return undefined
    if (machines >= (maxMachines ?? MAX_MEMBERS)) return 'invitation-full'
    const joined = {
      ...record,
      invitation: id,
      isOwn: record.isOwn ?? (isOwn || undefined),
      decision: record.decision === 'removed' ? undefined : record.decision,
    }
    store.write(['invitation', key, { ...invitation, machines: machines + 1 }], ['member', node, joined])
    this.#listeners.emit(node)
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

  /** The node's stored record, or a new one. */
  #recordOf(node: NodeId): MemberRecord {
    const stored = this.#opened().members.get(node)
    return stored ?? { created: this.#components.clock.now(), name: this.#applicants.get(node)?.name }
  }

  #opened(): AdmissionStore {
    if (this.#store === null) throw new AskeeError('compute/stopped', 'the requester is not started')
    return this.#store
  }
}
