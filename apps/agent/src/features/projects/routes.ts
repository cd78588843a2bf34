import type { OwnInvitationView, ProjectView, projectRoutes } from '@askee/client'
import { AskeeError, fromBase64, type NodeId, toBase64 } from '@askee/core'
import { MINUTE, SECOND } from '@askee/core/units'
import {
  type Contributions,
  type CreditNames,
  listUnsettledTasks,
  type ProjectFollower,
  type ProjectPublisher,
  type ProjectReader,
} from '@askee/projects'
import { toPictureDataUrl } from '@askee/projects/content'
import { normalizePageUrl } from '@askee/projects/page-address'
import type { Uses } from '../../http/components.ts'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { PageProfile } from '../invitation-page/files.ts'
import { createInvitationIssuer } from '../invitations/issuer.ts'

interface ProjectComponents
  extends Uses<
    'consents' | 'invitations' | 'recoveryTerms' | 'requester' | 'suspectedProjects' | 'trust' | 'worker'
  > {
  readonly projectPublisher: ProjectPublisher
  readonly projectReader: ProjectReader
  readonly projectFollower: ProjectFollower
  readonly contributions: Contributions
  readonly creditNames: CreditNames
}

export function createProjectHandlers(components: ProjectComponents): RouteHandlers<typeof projectRoutes> {
  const {
    init,
    consents,
    invitations,
    projectPublisher: publisher,
    projectReader,
    projectFollower,
  } = components
  const projectOf = (consent: string): NodeId => {
    const { tokens, manifest } = consents.show(consent)
    if (tokens.length > 0) return manifest.requester
    throw new AskeeError('consent/phase', 'You have not agreed to this invitation.')
  }
  const findPicture = (id: string): string | undefined => {
    const picture = publisher.picture(id) ?? projectReader.picture(id)
    return picture && toPictureDataUrl(toBase64(picture))
  }

  const issuer = createInvitationIssuer(components)
  const findInvitation = (id: string): OwnInvitationView => {
    const found = issuer.list().find((one) => one.id === id)
    if (found !== undefined) return found
    throw new AskeeError('invitation/unknown', `No valid invitation has the id ${id}.`)
  }
  const pageProfile = (): PageProfile | undefined => {
    const { profile, signedProfile: signed } = publisher.show()
    if (profile === null || signed === null) return undefined
    return { signed, about: profile.about, picture: findPicture(profile.picture ?? '') }
  }

  return {
    ownProject: () => ({ ...publisher.show(), ...(init.domain && { domain: init.domain }) }),
    async setProfile({ body: { picture, ...texts } }) {
      await publisher.setProfile({
        ...texts,
        picture: typeof picture === 'string' ? fromBase64(picture) : picture,
      })
      return publisher.show()
    },
    publishNews: ({ body: { text, picture } }) =>
      publisher.publishNews(text, picture === undefined ? undefined : fromBase64(picture)),
    removeNews({ params }) {
      publisher.removeNews(params.id)
      return publisher.show()
    },
    async invitationPoster({ params, body }) {
      const invitation = findInvitation(params.id)
      const page = body.url ?? invitation.page
      if (page === undefined)
        throw new AskeeError(
          'project/no-page',
          "This agent serves no page. Name the address of the invitation's page.",
        )
      const { renderPoster } = await import('@askee/projects/poster')
      return renderPoster(invitation, normalizePageUrl(page), pageProfile() ?? {})
    },
    async invitationPage({ params, body }, reply) {
      const { archivePage } = await import('../invitation-page/archive.ts')
      const archive = await archivePage(
        findInvitation(params.id),
        normalizePageUrl(body.url),
        pageProfile(),
        init.tabAssets,
      )
      return reply.type('application/zip').send(archive)
    },
    projects: () => listProjects(components),
    async refreshProjects() {
      await projectFollower.refresh()
      return listProjects(components)
    },
    watchProjects: () => listProjects(components, true),
    projectPicture({ params }) {
      const dataUrl = findPicture(params.id)
      if (dataUrl === undefined) throw new AskeeError('project/unknown', 'There is no such picture.')
      return { dataUrl }
    },
    creditName: ({ params }) => components.creditNames.get(projectOf(params.id)),
    setCreditName({ params, body }) {
      const project = projectOf(params.id)
      const given = consents
        .list()
        .filter((one) => one.manifest.requester === project && one.tokens.length > 0)
      const addresses = given
        .toSorted((a, b) => b.changed - a.changed)
        .flatMap(({ id }) => invitations.peersOf(id))
      return components.creditNames.set(project, body.name, addresses)
    },
    invitationProfile({ params, body }) {
      const consent = consents.show(params.id)
      return projectFollower.profile(consent, invitations.peersOf(consent.id), body.mayConnect)
    },
  }
}

/** Projects with a live consent come first, then those that got the most CPU time. */
function listProjects(components: ProjectComponents, isLive = false): ProjectView[] {
  const { clock, consents, worker, contributions, projectReader, projectFollower } = components
  const { worked, leases } = worker.status()
  const unsettled = listUnsettledTasks(leases)
  const staleIn = isLive ? projectFollower.watch(unsettled) : undefined
  // A later entry replaces an earlier one, so a live consent wins, and then the latest.
  const granted = consents.list().filter(({ tokens }) => tokens.length > 0)
  const sorted = granted.toSorted((a, b) => Number(a.live) - Number(b.live) || a.changed - b.changed)
  const consentOf = new Map(sorted.map((entry) => [entry.manifest.requester, entry]))
  const nodes = new Set([...consentOf.keys(), ...worked.keys(), ...(contributions.projects() as NodeId[])])
  const projects = [...nodes].map((node): ProjectView => {
    const consent = consentOf.get(node)
    const { tasks = 0, since = null, inherited, parts = [], rating, lastVote } = contributions.get(node) ?? {}
    const offset = parts.find(({ campaign }) => campaign === lastVote?.campaign)?.offset ?? 0
    // A restored computer's totals arrive with its standing, soon after the consent and without an event.
    const awaitsStanding =
      isLive && consent?.live && !worker.standingWith(node) && clock.now() - consent.changed < MINUTE
    // An impostor's jobs earn no thanks, and its news is not the project's.
    const isSuspected = components.suspectedProjects.has(node)
    const staleInMs = awaitsStanding ? SECOND : staleIn?.get(node)
    return {
      node,
      name: consent?.manifest.name ?? null,
      consent: consent?.id ?? null,
      live: consent?.live ?? false,
      ...projectReader.get(node),
      ...(isSuspected && { news: [] }),
      jobs: (isSuspected ? [] : contributions.listJobs(node, unsettled)).filter(
        ({ contributed }) => isLive || contributed > 0,
      ),
      ...(rating && { rating }),
      ...(lastVote && { lastVote: { ...lastVote, index: offset + lastVote.task } }),
      ...(staleInMs && { staleInMs }),
      totals: {
        tasks: tasks + (inherited?.tasks ?? 0),
        since,
        cpuTimeMs: worked.get(node) ?? 0,
        ...(inherited?.tasks && { inheritedTasks: inherited.tasks }),
      },
    }
  })
  return projects.sort((a, b) => Number(b.live) - Number(a.live) || b.totals.cpuTimeMs - a.totals.cpuTimeMs)
}
