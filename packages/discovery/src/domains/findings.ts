import { AskeeError, type NodeId, type Timestamp } from '@askee/core'
import { type DomainErrorCode, domainError } from './errors.ts'
import {
  isParticipationLine,
  type VerifiedParticipationLine,
  verifyParticipationLine,
} from './participation.ts'

/** Where a domain publishes its nodes: a DNS TXT record, or a well-known file on its website. */
export const DOMAIN_SOURCES = ['dns', 'wellknown'] as const
export type DomainSource = (typeof DOMAIN_SOURCES)[number]

/** The participation lines that DNS or the website returned, or the lookup's error. */
export type DomainSourceLookupResult = readonly string[] | AskeeError

/** A node that a domain lists. */
export interface DomainParticipant extends Omit<VerifiedParticipationLine, 'domain'> {
  readonly sources: readonly DomainSource[]
  /** Whether the domain's website, authenticated by TLS, lists this node, and DNS does not contradict the website. */
  readonly confirmed: boolean
}

export interface DomainProblem {
  readonly source: DomainSource
  readonly code: DomainErrorCode
  readonly text: string
}

export interface DomainDiscoveryResult {
  readonly domain: string
  /** The nodes that the domain lists: `confirmed` ones first, and within each group the most recently signed first. */
  readonly participants: readonly DomainParticipant[]
  /** Rejected lines, failed lookups and mismatches between the sources. */
  readonly problems: readonly DomainProblem[]
}

/** Matches the line by which a domain opts out of lookups. */
const OPTED_OUT = /^v=\d+;consent=none(;|$)/

/** Verifies the participation lines from DNS and from the website, and returns the listed nodes and any problems. */
export function mergeDomainLookupResults(
  domain: string,
  answers: Readonly<Record<DomainSource, DomainSourceLookupResult>>,
  now: Timestamp,
): DomainDiscoveryResult {
  const against = DOMAIN_SOURCES.find((source) => {
    const answer = answers[source]
    return !(answer instanceof AskeeError) && answer.some((line) => OPTED_OUT.test(line))
  })
  if (against !== undefined) {
    const text = `${domain} says that it does not take part and does not want to be asked.`
    return { domain, participants: [], problems: [{ source: against, code: 'domain/opted-out', text }] }
  }
  const problems: DomainProblem[] = []
  const note = (source: DomainSource, error: unknown): void => {
    if (!(error instanceof AskeeError)) throw error
    problems.push({ source, code: error.code as DomainErrorCode, text: error.message })
  }
  const byNode = () => new Map<NodeId, VerifiedParticipationLine>()
  const lines = { dns: byNode(), wellknown: byNode() }
  for (const source of DOMAIN_SOURCES) {
    const answer = answers[source]
    if (answer instanceof AskeeError) {
      note(source, answer)
      continue
    }
    for (const line of answer) {
      try {
        const one = verifyParticipationLine(line, domain, now)
        if (one.announced > (lines[source].get(one.node)?.announced ?? 0)) lines[source].set(one.node, one)
      } catch (error) {
        note(source, error)
      }
    }
  }
  const isEverywhere = (node: NodeId): boolean =>
    DOMAIN_SOURCES.every((source) => lines[source].size === 0 || lines[source].has(node))
  const nodes = new Set(DOMAIN_SOURCES.flatMap((source) => [...lines[source].keys()]))
  const participants = [...nodes].map((node): DomainParticipant => {
    const sources = DOMAIN_SOURCES.filter((source) => lines[source].has(node))
    if (!isEverywhere(node)) {
      const text = `The ${sources[0] === 'dns' ? 'DNS record' : 'website'} of ${domain} names the computer ${node}, but the ${sources[0] === 'dns' ? 'website names' : 'DNS records name'} only other computers. The owner has to publish the same in both places.`
      note(sources[0] as DomainSource, domainError('domain/mismatch', text))
    }
    // Prefer the website's line: it can hold the full invitation, which needs no further request.
    const { domain: _, ...one } = (lines.wellknown.get(node) ??
      lines.dns.get(node)) as VerifiedParticipationLine
    return { ...one, sources, confirmed: lines.wellknown.has(node) && isEverywhere(node) }
  })
  participants.sort((a, b) => Number(b.confirmed) - Number(a.confirmed) || b.announced - a.announced)
  return { domain, participants, problems }
}

/**
 * Extracts the participation lines from the well-known file.
 * @throws AskeeError `domain/malformed` if the file is not empty and has none
 */
export function extractParticipationLines(text: string): string[] {
  const lines = text.split(/\r?\n/).map((line) => line.trim())
  const own = lines.filter(isParticipationLine)
  if (own.length === 0 && lines.some((line) => line !== '')) {
    const problem = 'The website returns something other than the file for Askee, perhaps a "not found" page.'
    throw domainError('domain/malformed', problem)
  }
  return own
}
