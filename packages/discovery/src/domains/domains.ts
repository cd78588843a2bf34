import { AskeeError, BoundedMap, type Clock, type NodeId, type Timers } from '@askee/core'
import { domainError } from './errors.ts'
import {
  type DomainDiscoveryResult,
  extractParticipationLines,
  mergeDomainLookupResults,
} from './findings.ts'
import { parseDomainName } from './name.ts'
import { isParticipationLine } from './participation.ts'
import { lookUpTxtRecords } from './records.ts'
import { fetchWellKnownFile } from './website.ts'

/** Total timeout for the DNS and website lookups. */
const DEADLINE_MS = 10_000
/** How long to remember that a domain's website lists a node. The domain may change its list of nodes at any time. */
const CONFIRMED_FOR_MS = 86_400_000
const MAX_CONFIRMED = 1024

export interface DomainDiscoveryComponents {
  readonly clock: Clock
  readonly timers: Timers
}

interface DomainInvitation {
  readonly link: string
  readonly peers: readonly string[]
}

/** Finds nodes by domain name. Only domains that the user named are ever queried. */
export interface DomainDiscovery {
  /**
   * Queries the DNS records and the website of a domain. An empty result is not an error.
   * @throws AskeeError `domain/name`, `domain/look-alike`
   */
  discover(name: string, signal?: AbortSignal): Promise<DomainDiscoveryResult>
  /**
   * Returns the single invitation that a domain publishes, with its bootstrap peers.
   * @throws AskeeError with a DomainErrorCode
   */
  invitation(name: string, signal?: AbortSignal): Promise<DomainInvitation>
  /** Whether a lookup within the last day confirmed that the node belongs to the domain. */
  isConfirmed(domain: string, node: NodeId): boolean
}

export function createDomainDiscovery({ clock, timers }: DomainDiscoveryComponents): DomainDiscovery {
  const confirmed = new BoundedMap<string, number>(MAX_CONFIRMED)

  const remember = ({ domain, participants }: DomainDiscoveryResult): void => {
    for (const key of confirmed.keys()) if (key.startsWith(`${domain} `)) confirmed.delete(key)
    for (const one of participants)
      if (one.confirmed) confirmed.set(`${domain} ${one.node}`, clock.monotonic())
  }

  const discover: DomainDiscovery['discover'] = async (name, signal) => {
    const domain = parseDomainName(name)
    const late = new AbortController()
    const text = `${domain} does not answer within ${DEADLINE_MS / 1000} seconds. Try again later.`
    const cancel = timers.after(DEADLINE_MS, () => late.abort(domainError('domain/too-slow', text)))
    const either = signal === undefined ? late.signal : AbortSignal.any([signal, late.signal])
    const answer = (lines: Promise<string[]>) =>
      lines.catch((error: unknown) => {
        if (error instanceof AskeeError) return error
        throw error
      })
    try {
      const [dns, wellknown] = await Promise.all([
        answer(lookUpTxtRecords(domain, either).then((texts) => texts.filter(isParticipationLine))),
        answer(fetchWellKnownFile(domain, either).then(extractParticipationLines)),
      ])
      signal?.throwIfAborted()
      const findings = mergeDomainLookupResults(domain, { dns, wellknown }, clock.now())
      remember(findings)
      return findings
    } finally {
      cancel()
    }
  }

  return {
    discover,
    invitation: async (name, signal) => oneInvitation(await discover(name, signal)),
    isConfirmed: (domain, node) => {
      const at = confirmed.get(`${domain} ${node}`)
      return at !== undefined && clock.monotonic() - at < CONFIRMED_FOR_MS
    },
  }
}

/**
 * Returns the one invitation that a domain publishes. An invitation of a node marked `confirmed` takes precedence over those of
 * other nodes. Throws if there is no invitation, or if several rank equally.
 */
function oneInvitation({ domain, participants, problems }: DomainDiscoveryResult): DomainInvitation {
  const inviting = participants.flatMap(({ confirmed, invitation, peers }) =>
    invitation === null ? [] : [{ confirmed, link: invitation.link, peers }],
  )
  const [first, second] = inviting
  if (first === undefined) {
    const [problem] = problems
    if (problem !== undefined && participants.length === 0) throw domainError(problem.code, problem.text)
    const text = `${domain} publishes no invitation to Askee. Ask the person who told you about it for a link or a code.`
    throw domainError('domain/absent', text)
  }
  if (second?.confirmed === first.confirmed) {
    const text = `${domain} publishes several invitations. See them, and open one by its link: askee discover ${domain}`
    throw domainError('domain/several', text)
  }
  return first
}
