import { isDeepStrictEqual } from 'node:util'
import type { AuditLog } from '@askee/audit'
import type {
  FragmentShortage,
  LastingFragmentView,
  RecoverableView,
  RecoverySecretRequest,
  RestoredView,
  RestoreRequest,
} from '@askee/client'
import { AskeeError, bytesEqual, type Mesh, type NodeId, type Startable } from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { buildRecoveryCode, findSoleEntry, parseRecoveryCode, type RecoveryCode } from '@askee/discovery'
import { formatRulesFile, listWiderRules, type Rules, UNATTENDED_RULES } from '@askee/idle/governor/rules'
import { recoverKeyFromShares } from '@askee/keys'
import {
  createLastingHolder,
  type HoldingPermission,
  heldFragmentsSchema,
  LASTING_FRAGMENT_COPIES,
  MAX_HELD_LASTING_BYTES,
  MAX_PROJECT_LASTING_BYTES,
} from '../fragments/index.ts'
import { deriveSigningIdentity } from '../genesis.ts'
import type { PersonalityService } from '../node/api.ts'
import { decodeRelationshipFragment, encodeRelationshipFragment } from '../relationship-fragment.ts'
import { explainShortage } from '../shortage.ts'
import { areUntouched, EMPTY_BACKUP, type LocalRules, mergeVersions } from './backup.ts'
import { deriveInterimSeed } from './content.ts'
import {
  isOpen,
  listLiveProjects,
  listProjects,
  offerProjects,
  type ProjectStores,
  readLocalProjects,
  readSavedProject,
} from './projects.ts'
import { createLastingPublisher, type LastingPublisherComponents } from './publisher.ts'
import { type CodeReplacementComponents, createCodeReplacement } from './replacement.ts'
import { findLastingFragment } from './search.ts'

export { INVITATION_WITHDRAWN } from './projects.ts'

export interface RecoveryCodeComponents
  extends NodeContext,
    ProjectStores,
    Pick<CodeReplacementComponents, 'onReplaced'> {
  readonly mesh: Mesh & { addressesOf?(peer: NodeId): Promise<string[]> }
  readonly audit: AuditLog
  readonly personality: PersonalityService
  readonly rules: {
    /** Null for the defaults of an unattended machine. */
    get(): Rules | null
    set(rules: Rules): void
    /** `lost` rules are damaged, and allow no work. Default: `person`. */
    origin?(): 'person' | 'default' | 'lost'
  }
  /** Holds the computer's name, which its projects see. */
  readonly credentials: { name(): string | null; setName(name: string): void }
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
  /** Like `createCode`, after replacing the personality. `view().oldCode` lists where earlier codes and shares still work. */
  replaceCode(): Promise<string>
  check(secret: RecoverySecretRequest, signal: AbortSignal): Promise<RecoverableView>
  restore(request: RestoreRequest, signal: AbortSignal): Promise<RestoredView>
  withdraw(): Promise<void>
  /** Erases others' fragments if the user no longer allows them. */
  enforcePermission(): void
}

const NO_FRAGMENT_ADVICE = {
  withdrawn: 'They were withdrawn, or the code was replaced. Use the newer code if you have one',
  unreachable:
    'No other computer could be reached. Check the connection and try later, or add a current invitation link after the code',
  unknown:
    'Check the connection and the date, and try later, or add a current invitation link after the code',
}

async function readSecret(secret: RecoverySecretRequest): Promise<RecoveryCode> {
  if ('code' in secret) return parseRecoveryCode(secret.code)
  const { root, damaged, wrong } = await recoverKeyFromShares(secret.shares, 'personality')
  const warnings = [...damaged, ...wrong].map((position) => ({
    code: 'damaged-share' as const,
    text: `The share given as number ${position} is ${wrong.includes(position) ? 'forged' : 'mistyped, cut off or damaged'}. The others are enough.`,
  }))
  return { seed: root.exportSeed(), addresses: [], ...(warnings.length > 0 && { warnings }) }
}

export function openRecoveryCodeService(components: RecoveryCodeComponents): RecoveryCodeService {
  const { mesh, audit, personality, consents, invitations, rules, credentials, isProjectOf } = components
  const isOff = (): boolean => personality.diskSetting() === 'off'
  const seed = (): Uint8Array => personality.genesis().seed
  const localRules = (): LocalRules => ({
    rules: rules.get(),
    isDefault: (rules.origin?.() ?? 'person') !== 'person',
  })
  // In a home, a project may be the only node that a volunteer can reach.
  const preferredHolders = (): NodeId[] => listLiveProjects(consents)

  function permission(): HoldingPermission {
    if (isOff()) return 'none'
    if (personality.diskSetting() === 'on') return 'granted'
    const covering = listProjects(consents).filter((entry) => entry.clauses.includes('recovery-fragments'))
    if (covering.length === 0) return 'none'
    return covering.some(({ live }) => live) ? 'granted' : 'lapsed'
  }

  function header(): ReturnType<LastingPublisherComponents['header']> {
    const grants = consents.list().flatMap(({ claims }) => claims?.notBefore ?? [])
    if (isOff()) return null
    // Neither a trial restore nor a computer that has lost its consents may replace the fragment.
    if (grants.length === 0) return undefined
    const { birth, place } = personality.genesis()
    const name = credentials.name()
    return {
      node: mesh.self,
      consentedAt: Math.max(...grants),
      ...(name && { name }),
      life: { birth, place },
    }
  }

  const project = personality.holdFor({
    admits: isProjectOf,
    knows: components.isKnownVolunteer ?? (() => false),
  })
  const file = openStateFile(components, 'held-fragments', heldFragmentsSchema)
  const holder = createLastingHolder({
    ...components,
    file,
    permission,
    project,
    helpedProjects: preferredHolders,
  })
  const publisher = createLastingPublisher({
    ...components,
    seed,
    header,
    preferredHolders,
    local: () => ({
      ...readLocalProjects(components),
      ...localRules(),
      relationships: encodeRelationshipFragment(personality.recentRelationships()),
    }),
  })
  const replacement = createCodeReplacement({
    ...components,
    hasLiveConsent: (node) => consents.hasLiveConsent(node),
  })
  const invitedAddresses = (): string[][] => listProjects(consents).map(({ id }) => invitations.peersOf(id))

  function view(): LastingFragmentView {
    const { asked, isSuperseded, codeAddresses, ...publication } = publisher.view()
    const { enabled, holders } = publication
    const obstacles: [FragmentShortage['reason'], boolean][] = [
      ['off', isOff()],
      ['no-code', !enabled],
      ['no-consent', header() === undefined],
      ['other-computer', isSuperseded],
    ]
    const obstacle = obstacles.find(([, applies]) => applies)?.[0]
    const wanted = LASTING_FRAGMENT_COPIES
    const names = Object.fromEntries(
      consents
        .list()
        .flatMap(({ claims, restored, manifest: { requester, name, terms } }) =>
          claims || restored ? [[requester, name ?? terms.purposes.join('; ')]] : [],
        ),
    )
    // If a code's addresses are unknown, they are the invitations' if only projects hold copies.
    const addresses =
      codeAddresses ?? (holders.every((node) => node in names) ? invitedAddresses().flat() : [])
    const unconfirmed = replacement.unconfirmed()
    const ownSpace = !project.admits() || permission() !== 'none' ? MAX_HELD_LASTING_BYTES : 0
    return {
      ...publication,
      wanted,
      shortage: explainShortage({ holders, wanted, obstacle, asked, hasPeers: mesh.peers().length > 0 }),
      names,
      dependsOn: enabled ? findSoleEntry(addresses) : null,
      oldCode: Object.values(unconfirmed).flat().length > 0 ? unconfirmed : null,
      others: { ...holder.holds(), maxBytes: ownSpace + (project.admits() ? MAX_PROJECT_LASTING_BYTES : 0) },
    }
  }

  function assertOn(): void {
    if (isOff())
      throw new AskeeError(
        'personality/fragments-off',
        'a recovery code needs backups. Allow them: askee personality fragments with-consent',
      )
  }

  function assertReplaceable(): void {
    if (!publisher.view().enabled)
      throw new AskeeError(
        'personality/no-code',
        'this computer has no recovery code, so nothing was replaced. First restore the stolen code here, and join its projects again: askee help volunteers/new-computer#my-recovery-code-was-stolen',
      )
    // The old fragment would be withdrawn, and no new one is published before a consent.
    const hasPast = publisher.backup().projects.length > 0 || personality.view().recovery !== null
    if (hasPast && header() === undefined)
      throw new AskeeError(
        'personality/not-joined',
        'nothing was replaced, because a new code would not find your projects yet. First join them again on this computer, and then replace the code. To list their invitations: askee consent list --all',
      )
  }

  async function createCode(): Promise<string> {
    assertOn()
    await audit.append({ action: 'personality.code-shown', subject: 'system', outcome: 'done', content: {} })
    publisher.enable()
    await publisher.publish()
    const nodes = [...preferredHolders(), ...publisher.view().holders]
    const current = await Promise.all(nodes.map((node) => mesh.addressesOf?.(node) ?? []))
    const code = buildRecoveryCode(seed(), [...invitedAddresses(), ...current])
    publisher.recordCode(parseRecoveryCode(code).addresses)
    return code
  }

  /** Reads both addresses of the fragment. The versions are newest first. */
  async function find(code: RecoveryCode, signal: AbortSignal) {
    const [main, interim] = await Promise.all(
      [code.seed, deriveInterimSeed(code.seed)].map((one) =>
        findLastingFragment(components, { ...code, seed: one }, preferredHolders(), signal),
      ),
    )
    const versions = [main, interim].filter((found) => typeof found === 'object').sort((a, b) => b.at - a.at)
    // The interim version is also withdrawn when it has been merged, which explains nothing.
    const missing = typeof main === 'string' ? main : undefined
    return { versions, missing, isComplete: typeof main === 'object', isOwn: bytesEqual(code.seed, seed()) }
  }

  function describe(
    code: RecoveryCode,
    { versions, missing }: Awaited<ReturnType<typeof find>>,
  ): RecoverableView {
    const identity = {
      personality: deriveSigningIdentity(code.seed).id,
      own: bytesEqual(code.seed, seed()),
      ...(code.warnings && { warnings: code.warnings }),
    }
    if (versions[0] === undefined) return { ...identity, fragment: null, ...(missing && { missing }) }
    const { at, holders } = versions[0]
    const saved = mergeVersions(EMPTY_BACKUP, versions)
    const projects = saved.projects.map(readSavedProject).map(({ id: _, ...shown }) => shown)
    const partners = saved.relationships.partners.length
    return { ...identity, fragment: { at, holders, hasRules: saved.rules !== null, partners, projects } }
  }

  /** Applies the saved rules, or returns them if the user must be asked first. */
  function restoreRules(saved: Rules, mayWiden: boolean | undefined): RestoredView['widerRules'] {
    const isLost = rules.origin?.() === 'lost'
    const names = listWiderRules(rules.get() ?? UNATTENDED_RULES, saved)
    const isUnused =
      !isLost && areUntouched(localRules()) && !consents.list().some((one) => one.claims && isOpen(one))
    if ((names.length > 0 || isLost) && !(mayWiden ?? isUnused))
      return { rules: saved, text: formatRulesFile(saved), names }
    if (isLost || !isDeepStrictEqual(saved, rules.get())) rules.set(saved)
    return null
  }

  let unsubscribe = (): void => {}
  return {
    view,
    enable: publisher.enable,
    withdraw: publisher.withdraw,
    enforcePermission: holder.enforcePermission,
    createCode,
    async replaceCode() {
      assertOn()
      assertReplaceable()
      await publisher.exclusively(async () => {
        const granted = consents.list().flatMap(({ claims, manifest }) => (claims ? manifest.requester : []))
        const saved = publisher.backup().projects.map((one) => readSavedProject(one).requester)
        const projects = listProjects(consents).map(({ manifest }) => manifest.requester)
        const holders = new Set([...publisher.knownHolders(), ...projects])
        replacement.begin([...new Set([...granted, ...saved])], [...holders])
        await personality.replaceSeed()
        publisher.restart()
      })
      await replacement.announce()
      return createCode()
    },
    async check(secret, signal) {
      const code = await readSecret(secret)
      return describe(code, await find(code, signal))
    },
    async restore(request, signal) {
      const code = await readSecret(request)
      const found = await find(code, signal)
      const [newest] = found.versions
      const isRemembered = found.isOwn && publisher.backup().projects.length > 0
      if (newest === undefined && !isRemembered && 'code' in request && request.withoutFragment !== true)
        throw new AskeeError(
          'personality/no-fragment',
          `the code is valid, but its projects and rules were not found, so nothing was changed. ${NO_FRAGMENT_ADVICE[found.missing ?? 'unknown']}. To restore only your reputation and membership, use --without-fragment${(code.warnings ?? []).map(({ text }) => `\n${text}`).join('')}`,
        )
      let widerRules: RestoredView['widerRules'] = null
      await publisher.exclusively(() =>
        personality.restoreFromSeed(code.seed, () => {
          const { relationships } = publisher.adopt(found, (backup) => {
            if (backup.rules !== null) widerRules = restoreRules(backup.rules, request.widenRules)
            offerProjects(components, backup.projects)
          })
          return { life: newest?.content.life, relationships: decodeRelationshipFragment(relationships) }
        }),
      )
      if (newest?.content.name && credentials.name() === null) credentials.setName(newest.content.name)
      if (!found.isOwn) publisher.recordCode(code.addresses)
      return { ...describe(code, found), widerRules }
    },
    async start(signal) {
      await holder.start(signal)
      await publisher.start(signal)
      await replacement.start(signal)
      unsubscribe = consents.onEnded(holder.enforcePermission)
    },
    async stop() {
      unsubscribe()
      await replacement.stop()
      await publisher.stop()
      await holder.stop()
    },
  }
}
