import { type ConsentManifest, verifyConsentManifest } from '@askee/consent'
import { type NodeId, orUndefined } from '@askee/core'
import { parseInvitationLink } from '@askee/discovery'

/**
 * Whether a fleet's policy has an invitation of this project. A short link does not name its project, but a machine's alarm does.
 * @param problems the problems that the machines have reported
 */
export function isPolicyProject(
  project: NodeId,
  links: readonly string[],
  problems: readonly string[],
): boolean {
  return (
    links.some((link) => readLinkManifest(link)?.requester === project) ||
    problems.some((problem) => problem.includes(`project ${project}`))
  )
}

/** The verified manifest of a full link; undefined for a short link, or a damaged one. */
export function readLinkManifest(link: string): ConsentManifest | undefined {
  return orUndefined(() => {
    const parsed = parseInvitationLink(link)
    return parsed.form === 'whole' ? verifyConsentManifest(parsed.manifest).manifest : undefined
  })
}
