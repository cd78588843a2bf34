/** Converts a volunteer's consents to the projects in its lasting fragment, and those back to invitations. */
import type { ConsentChoices, ConsentEntry, ConsentRegistry } from '@askee/consent'
import { flattenLimits } from '@askee/consent/terms'
import { errorCode } from '@askee/core'
import type { InvitationService } from '@askee/discovery'
import type { SavedProject } from './content.ts'

export interface ProjectStores {
  readonly consents: ConsentRegistry
  readonly invitations: InvitationService
}

/** The current consent or restored invitation of each project that the user has not left, most recently changed first. */
export function listProjects(consents: ConsentRegistry): ConsentEntry[] {
  const entries = consents
    .list()
    .filter(({ claims, restored }) => claims !== null || restored !== undefined)
    .sort((a, b) => b.changed - a.changed)
  const projects = Map.groupBy(entries, ({ manifest }) =>
    JSON.stringify([manifest.requester, manifest.terms.purposes]),
  )
  return [...projects.values()]
    .flatMap((project) => project.find(({ live }) => live) ?? project.slice(0, 1))
    .filter(({ phase }) => phase !== 'revoked')
}

export function saveProjects({ consents, invitations }: ProjectStores): SavedProject[] {
  return listProjects(consents).map(({ id, signed, terms, restored }) => {
    const { permissions, purposes, data } = restored?.terms ?? terms
    return {
      manifest: signed,
      addresses: invitations.peersOf(id),
      stun: invitations.intermediariesOf(id).stun ?? null,
      choices: {
        ...flattenLimits(permissions),
        kinds: [...permissions.tasks.kinds],
        resourceMonitoring: permissions.monitoring.resourceMonitoring,
        purposes: [...purposes],
        data: [...data],
      },
    }
  })
}

/** Opens an invitation of each project, unless the user has refused it on this computer. */
export function offerProjects(
  { consents, invitations }: ProjectStores,
  projects: readonly SavedProject[],
): void {
  for (const project of projects) {
    try {
      const { id, restored, manifest } = consents.reoffer(project.manifest, project.choices as ConsentChoices)
      invitations.remember(id, project.addresses, (restored ?? manifest).until)
      invitations.rememberStun(id, project.stun ?? undefined)
    } catch (error) {
      if (errorCode(error) !== 'consent/refused') throw error
    }
  }
}
