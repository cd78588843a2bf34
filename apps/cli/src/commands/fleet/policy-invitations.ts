import { fetchInvitation, readLinkManifest, toInvitationError } from '@askee/agent/fleet'
import { verifyConsentManifest } from '@askee/consent'
import { flattenLimits } from '@askee/consent/terms'
import { errorCode, systemClock } from '@askee/core'
import { formatCount, formatDuration, formatLocalTime } from '@askee/core/text'
import { DAY } from '@askee/core/units'
import {
  buildFullLink,
  findInvitationLink,
  listRelayHosts,
  parseInvitationLink,
  refuseInvitation,
} from '@askee/discovery'
import { usageError } from '../../exit.ts'
import { escapeTerminalText } from '../../terminal/output.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { isConsentId, resolveInvitation } from '../volunteer/join.ts'

/**
 * Converts anything that `askee join` takes to a link for a policy. The link contains the terms, so that a page or domain cannot
 * change them after the operator has signed.
 * @param current the links of the current policy. They may have expired, because the machines' consents outlast them
 * @throws AskeeError `invitation/*`, `domain/*`
 */
export async function toPolicyLink(
  given: string,
  current: readonly string[],
  agent: ClientOptions,
): Promise<string> {
  const text = isConsentId(given)
    ? (await createClient(agent).invitationLink(given)).link
    : await resolveInvitation(given)
  const found = findInvitationLink(text)
  if (found !== undefined && current.includes(found)) return found
  try {
    const { manifest, peers, secret, stun } = await fetchInvitation(text)
    const { id, until, author, requester } = verifyConsentManifest(manifest).manifest
    if (author !== requester)
      throw refuseInvitation('invitation/forged', 'This invitation was not signed by its requester.')
    if (until > systemClock.now())
      return buildFullLink(manifest, peers, secret === undefined ? undefined : { secret }, stun)
    const problem = `The invitation ${id.slice(0, 8)} expired on ${formatLocalTime(until)}. Ask for a new one. The policy is unchanged.`
    throw refuseInvitation('invitation/expired', problem)
  } catch (error) {
    // The machines may reach a requester that this computer cannot, and the code's digest fixes the terms.
    if (errorCode(error) === 'invitation/unreachable' && found !== undefined) return found
    throw toInvitationError(error)
  }
}

/** Removes the invitation that `given` names, by its link or a prefix of its ID. */
export function withoutInvitation(links: readonly string[], given: string): string[] {
  const rest = links.filter((link) => link !== given && readLinkManifest(link)?.id.startsWith(given) !== true)
  if (given !== '' && rest.length === links.length - 1) return rest
  throw usageError(`"${given}" does not name exactly one invitation of the policy. To see them: --show`)
}

/** Keeps the last link of each invitation. */
export function withoutDuplicates(links: readonly string[]): string[] {
  return [...new Map(links.map((link) => [readLinkManifest(link)?.id ?? link, link])).values()]
}

/** Describes what the machines agree to when a policy lists this link. */
export function formatInvitationTerms(link: string): string {
  const manifest = readLinkManifest(link)
  if (manifest === undefined)
    return `warning: the terms and expiry of ${escapeTerminalText(link)} could not be read here. Ask its sender for the full link.`
  const { id, name, requester, terms, until } = manifest
  const days = terms.lifetime / DAY
  const lifetime = Number.isInteger(days) ? formatCount(days, 'day') : formatDuration(terms.lifetime)
  const limits = flattenLimits(terms.permissions)
  return [
    `Every computer accepts invitation ${id.slice(0, 8)}:`,
    `  from       computer ${requester}${name === null ? '' : `, which calls itself "${name}"`}`,
    `  purpose    ${terms.purposes.join('; ')}`,
    `  work       ${terms.permissions.tasks.kinds.join(', ')}; data: ${terms.data.join(', ') || 'none named'}`,
    `  each task  ${limits.cpuPercentMax} % of a processor, ${limits.ramMbMax} MiB, ${limits.maxDurationHours} h`,
    `  in all     ${limits.storageGbMax} GB of disk, ${limits.bandwidthMbpsMax} Mbit/s`,
    `  lasts      ${lifetime}, with ${formatCount(terms.maxRenewals, 'automatic renewal')}`,
    ...formatIntermediaries(link),
    until > systemClock.now()
      ? `  open until ${formatLocalTime(until)}`
      : `  warning: it expired on ${formatLocalTime(until)}. Only computers that accepted it before still work for it.`,
    ...(/[?&]peer=/.test(link)
      ? []
      : ['  warning: it has no address of the requester. Name one with --peer.']),
  ]
    .map(escapeTerminalText)
    .join('\n')
}

function formatIntermediaries(link: string): string[] {
  const parsed = parseInvitationLink(link)
  if (parsed.form !== 'whole') return []
  return [
    ...listRelayHosts(parsed.peers).map((host) => `  relay      ${host}`),
    ...(parsed.stun === undefined ? [] : [`  STUN       ${parsed.stun}`]),
  ].map((line) => `${line}, which learns each computer's IP address`)
}
