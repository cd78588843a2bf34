/** Converts a volunteer's consents to the projects in its lasting fragment, and those back to invitations. */
import { toConsentChoices, toVolunteerChoices } from '@askee/client'
import {
  type ConsentEntry,
  type ConsentManifest,
  type ConsentRegistry,
  findLastChoice,
  verifyConsentManifest,
} from '@askee/consent'
import { digestOf, encode, type NodeId } from '@askee/core'
import type { InvitationService } from '@askee/discovery'
import type { Backup, SavedProject } from './content.ts'

export interface ProjectStores {
  readonly consents: ConsentRegistry
  readonly invitations: InvitationService
}

export interface LocalProjects {
  readonly projects: readonly (Backup['projects'][number] & { readonly isLive: boolean })[]
  /** The revoked consents that no later one continues, and the declined invitations of saved projects. */
  removals(isSaved: (id: string) => boolean): Backup['removed']
}

export const INVITATION_WITHDRAWN = 'it was withdrawn'
/** The reasons in the history of an invitation that was refused without the user's doing. */
const AUTOMATIC_REFUSALS: readonly unknown[] = ['too many open invitations', INVITATION_WITHDRAWN]
const OPEN_PHASES: readonly ConsentEntry['phase'][] = [
  'invited',
  'reviewed',
  'granted',
  'renewed',
  'suspended',
]

export const isOpen = ({ phase }: ConsentEntry): boolean => OPEN_PHASES.includes(phase)

/** All invitations of one requester for the same purposes are one project. */
const idOf = ({ requester, terms }: ConsentManifest): string =>
  digestOf(encode([requester, terms.purposes])).slice(0, 16)

/** @throws AskeeError `consent/*`, `codec/*`, `signature/*` */
export function readSavedProject(project: SavedProject): {
  id: string
  requester: NodeId
  name: string | null
  purpose: string
} {
  const { manifest } = verifyConsentManifest(project.manifest)
  const { requester, name, terms } = manifest
  return { id: idOf(manifest), requester, name, purpose: terms.purposes.join('; ') }
}

/** The projects that hold a live consent. */
export function listLiveProjects(consents: ConsentRegistry): NodeId[] {
  return [...new Set(consents.list().flatMap(({ live, manifest }) => (live ? manifest.requester : [])))]
}

/** The current consent or restored invitation of each project that the user has not left, most recently changed first. */
export function listProjects(consents: ConsentRegistry): ConsentEntry[] {
  const entries = consents
    .list()
    .filter(({ claims, restored }) => claims !== null || restored !== undefined)
    .sort((a, b) => b.changed - a.changed)
  const projects = Map.groupBy(entries, ({ manifest }) => idOf(manifest))
  return [...projects.values()]
    .flatMap((project) => project.find(({ live }) => live) ?? project.slice(0, 1))
    .filter(({ phase }) => phase !== 'revoked')
}

export function readLocalProjects({ consents, invitations }: ProjectStores): LocalProjects {
  const isDeclined = ({ id, phase }: ConsentEntry): boolean =>
    phase === 'refused' &&
    !consents.history.entries(id).some(({ content }) => AUTOMATIC_REFUSALS.includes(content.reason))
  const removals: LocalProjects['removals'] = (isSaved) =>
    [...Map.groupBy(consents.list(), ({ manifest }) => idOf(manifest))].flatMap(([id, entries]) => {
      // A new consent revokes the one that it replaces.
      const kept = entries.flatMap(({ phase, claims }) =>
        phase !== 'revoked' && claims ? claims.notBefore : [],
      )
      const continuedAt = Math.max(-1, ...kept)
      return entries.flatMap((entry) => {
        const grantedAt = entry.claims?.notBefore ?? 0
        const isRemoved =
          entry.phase === 'revoked' ? grantedAt > continuedAt : isSaved(id) && isDeclined(entry)
        return isRemoved ? { id, at: Math.max(entry.changed, grantedAt) } : []
      })
    })
  const projects = listProjects(consents).map(({ id, manifest, signed, claims, live }) => {
    return {
      id: idOf(manifest),
      at: claims?.notBefore ?? 0,
      isLive: live,
      manifest: signed,
      addresses: invitations.peersOf(id),
      stun: invitations.intermediariesOf(id).stun ?? null,
      choices: toVolunteerChoices(findLastChoice(consents.list(), manifest).choices),
    }
  })
  return { projects, removals }
}

/** Opens an invitation of each project, unless this computer has one or has a consent. */
export function offerProjects({ consents, invitations }: ProjectStores, projects: Backup['projects']): void {
  const present = new Set(
    listProjects(consents)
      .filter(isOpen)
      .map(({ manifest }) => idOf(manifest)),
  )
  for (const project of projects.filter(({ id }) => !present.has(id))) {
    const { id, restored, manifest } = consents.reoffer(project.manifest, toConsentChoices(project.choices))
    invitations.remember(id, project.addresses, (restored ?? manifest).until)
    invitations.rememberStun(id, project.stun ?? undefined)
  }
}
