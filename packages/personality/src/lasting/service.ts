import type { AuditLog } from '@askee/audit'
import type { LastingFragmentView, RecoverableView, RecoverySecretRequest } from '@askee/client'
import { verifyConsentManifest } from '@askee/consent'
import { AskeeError, bytesEqual, type Mesh, type NodeId, type Startable } from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { buildRecoveryCode, parseRecoveryCode, type RecoveryCode } from '@askee/discovery'
import {
  createLastingHolder,
  type HoldingPermission,
  heldFragmentsSchema,
  MAX_HELD_LASTING_BYTES,
  MAX_PROJECT_LASTING_BYTES,
} from '@askee/fragments'
import type { Rules } from '@askee/governor/rules'
import { recoverKeyFromShares } from '@askee/keys'
import { deriveSigningIdentity } from '../genesis.ts'
import type { PersonalityService } from '../node/service.ts'
import { decodeRelationshipFragment, encodeRelationshipFragment } from '../relationship-fragment.ts'
import { deriveLastingKeys, type LastingContentDraft } from './content.ts'
import { listProjects, offerProjects, type ProjectStores, saveProjects } from './projects.ts'
import { createLastingPublisher } from './publisher.ts'
import { type FoundFragment, findLastingFragment } from './search.ts'

export interface RecoveryCodeComponents extends NodeContext, ProjectStores {
  readonly mesh: Mesh & { addressesOf?(peer: NodeId): Promise<string[]> }
  readonly audit: AuditLog
  readonly personality: PersonalityService
  readonly rules: { get(): Rules | null; set(rules: Rules): void }
  /** Whether this node runs a project, and whether that admits the given node. */
  readonly isProjectOf: (node?: NodeId) => boolean
  /** Whether the project has invited the node, or has had work from it. Default: no node is known. */
  readonly isKnownVolunteer?: (node: NodeId) => boolean
}

/** Brings a volunteer's projects, rules and partners to a new computer. `recoveryCodeRoutes` lists the errors. */
export interface RecoveryCodeService extends Startable {
  view(): LastingFragmentView
  /** Publishes the lasting fragment from now on. */
  enable(): void
  /** Publishes the lasting fragment, and returns the code that finds it. All codes of a personality stay valid. */
  createCode(): Promise<string>
  check(secret: RecoverySecretRequest, signal: AbortSignal): Promise<RecoverableView>
  restore(secret: RecoverySecretRequest, signal: AbortSignal): Promise<RecoverableView>
  withdraw(): Promise<void>
  /** Erases others' fragments if the user no longer allows them. */
  enforcePermission(): void
}

async function readSecret(secret: RecoverySecretRequest): Promise<RecoveryCode> {
  if ('code' in secret) return parseRecoveryCode(secret.code)
  const { root } = await recoverKeyFromShares(secret.shares, 'personality')
  return { seed: root.exportSeed(), addresses: [] }
}

export function openRecoveryCodeService(components: RecoveryCodeComponents): RecoveryCodeService {
  const { mesh, audit, personality, consents, invitations, rules, isProjectOf, random } = components
  const isOff = (): boolean => personality.diskSetting() === 'off'

  function permission(): HoldingPermission {
    if (isOff()) return 'none'
    if (personality.diskSetting() === 'on') return 'granted'
    const covering = listProjects(consents).filter((entry) => entry.clauses.includes('recovery-fragments'))
    if (covering.length === 0) return 'none'
    return covering.some(({ live }) => live) ? 'granted' : 'lapsed'
  }

  function content(): LastingContentDraft | null | undefined {
    const grants = consents.list().flatMap(({ claims }) => claims?.notBefore ?? [])
    if (isOff()) return null
    // Neither a trial restore nor a computer that has lost its consents may replace the fragment.
    if (grants.length === 0) return undefined
    const { birth, place } = personality.genesis()
    return {
      node: mesh.self,
      consentedAt: Math.max(...grants),
      life: { birth, place },
      rules: rules.get(),
      projects: saveProjects(components),
      relationships: encodeRelationshipFragment(personality.recentRelationships()),
    }
  }

  function describe(seed: Uint8Array, found: FoundFragment | undefined): RecoverableView {
    const identity = {
      personality: deriveSigningIdentity(seed).id,
      own: bytesEqual(seed, personality.genesis().seed),
    }
    if (found === undefined) return { ...identity, fragment: null }
    const { at, holders, content: saved } = found
    const projects = saved.projects.map(({ manifest }) => {
      const { requester, name, terms } = verifyConsentManifest(manifest).manifest
      return { requester, name, purpose: terms.purposes.join('; ') }
    })
    const partners = saved.relationships.partners.length
    return { ...identity, fragment: { at, holders, hasRules: saved.rules !== null, partners, projects } }
  }

  const file = openStateFile(components, 'held-fragments', heldFragmentsSchema)
  // In a home, a project may be the only node that a volunteer can reach.
  const preferredHolders = (): NodeId[] =>
    consents.list().flatMap(({ live, manifest }) => (live ? manifest.requester : []))
  const project = personality.holdFor({
    admits: isProjectOf,
    knows: components.isKnownVolunteer ?? (() => false),
  })
  const holder = createLastingHolder({
    ...components,
    file,
    permission,
    project,
    helpedProjects: preferredHolders,
  })
  const maxHeldBytes = (): number =>
    project.admits()
      ? MAX_PROJECT_LASTING_BYTES + (permission() === 'none' ? 0 : MAX_HELD_LASTING_BYTES)
      : MAX_HELD_LASTING_BYTES
  const keys = () => deriveLastingKeys(personality.genesis().seed, random)
  const publisher = createLastingPublisher({ ...components, keys, content, preferredHolders })
  let unsubscribe = (): void => {}

  return {
    view: () => ({ ...publisher.view(), others: { ...holder.holds(), maxBytes: maxHeldBytes() } }),
    enable: publisher.enable,
    withdraw: publisher.withdraw,
    enforcePermission: holder.enforcePermission,
    async createCode() {
      if (isOff())
        throw new AskeeError(
          'personality/fragments-off',
          'a recovery code needs fragments. Allow them: askee personality fragments with-consent',
        )
      await audit.append({
        action: 'personality.code-shown',
        subject: 'system',
        outcome: 'done',
        content: {},
      })
      publisher.enable()
      await publisher.publish()
      const invited = listProjects(consents).map(({ id }) => invitations.peersOf(id))
      const nodes = [...preferredHolders(), ...publisher.view().holders] as NodeId[]
      const current = await Promise.all(nodes.map((node) => mesh.addressesOf?.(node) ?? []))
      return buildRecoveryCode(personality.genesis().seed, [...invited, ...current])
    },
    async check(secret, signal) {
      const code = await readSecret(secret)
      return describe(code.seed, await findLastingFragment(components, code, signal))
    },
    async restore(secret, signal) {
      const code = await readSecret(secret)
      const found = await findLastingFragment(components, code, signal)
      // The next consent would replace a fragment whose holders are only offline.
      if (found === undefined && 'code' in secret && secret.withoutFragment !== true)
        throw new AskeeError(
          'personality/no-fragment',
          'the code is valid, but its projects and rules were not found, so nothing was changed. Check the connection and the date, and try later, or add a current invitation link after the code. To restore only your standing, use --without-fragment',
        )
      const saved = found?.content
      await personality.restoreFromSeed(code.seed, () => {
        if (saved?.rules) rules.set(saved.rules)
        offerProjects(components, saved?.projects ?? [])
        publisher.enable()
        return saved && { life: saved.life, relationships: decodeRelationshipFragment(saved.relationships) }
      })
      return describe(code.seed, found)
    },
    async start(signal) {
      await holder.start(signal)
      await publisher.start(signal)
      unsubscribe = consents.onEnded(holder.enforcePermission)
    },
    async stop() {
      unsubscribe()
      await publisher.stop()
      await holder.stop()
    },
  }
}
