import { AskeeError, type NodeId, type Timestamp } from '@askee/core'
import { type DomainErrorCode, refuse } from './errors.ts'
import { isParticipation, type Participation, readParticipation } from './participation.ts'

/** Where a domain speaks: a TXT record, or the file on its website. */
export const DOMAIN_SOURCES = ['dns', 'wellknown'] as const
export type DomainSource = (typeof DOMAIN_SOURCES)[number]

/** What came from a source: its lines, or why there are none. */
export type Answer = readonly string[] | AskeeError

/** A computer that a domain names. */
export interface Participant extends Omit<Participation, 'domain'> {
  readonly sources: readonly DomainSource[]
  /** The website of the domain, whose certificate was checked, names this very key, and DNS does not contradict it. */
  readonly confirmed: boolean
}

export interface DomainProblem {
  readonly source: DomainSource
  readonly code: DomainErrorCode
  readonly text: string
}

export interface DomainFindings {
  readonly domain: string
  /** Those confirmed first, of these the one that signed last. */
  readonly participants: readonly Participant[]
  /** What was refused or is to be looked at. */
  readonly problems: readonly DomainProblem[]
}

/** What a domain publishes, as a record or in the file, that does not want to be asked. */
const OPTED_OUT = /^v=\d+;consent=none(;|$)/

/** What the answers of a domain are worth. */
export function judge(
  domain: string,
  answers: Readonly<Record<DomainSource, Answer>>,
  now: Timestamp,
): DomainFindings {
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
  const said: Record<DomainSource, Map<NodeId, Participation>> = { dns: new Map(), wellknown: new Map() }
  for (const source of DOMAIN_SOURCES) {
    const answer = answers[source]
    if (answer instanceof AskeeError) {
      note(source, answer)
      continue
    }
    for (const line of answer) {
      try {
        const one = readParticipation(line, domain, now)
        if (one.announced > (said[source].get(one.node)?.announced ?? 0)) said[source].set(one.node, one)
      } catch (error) {
        note(source, error)
      }
    }
  }
  const isEverywhere = (node: NodeId): boolean =>
    DOMAIN_SOURCES.every((source) => said[source].size === 0 || said[source].has(node))
  const nodes = new Set(DOMAIN_SOURCES.flatMap((source) => [...said[source].keys()]))
  const participants = [...nodes].map((node): Participant => {
    const sources = DOMAIN_SOURCES.filter((source) => said[source].has(node))
    if (!isEverywhere(node)) {
      const text = `The ${sources[0] === 'dns' ? 'DNS record' : 'website'} of ${domain} names the computer ${node}, but the ${sources[0] === 'dns' ? 'website names' : 'DNS records name'} only other computers. The owner has to publish the same in both places.`
      note(sources[0] as DomainSource, refuse('domain/mismatch', text))
    }
    // The file has room for the whole invitation, which can be read without asking anybody.
    const { domain: _, ...one } = (said.wellknown.get(node) ?? said.dns.get(node)) as Participation
    return { ...one, sources, confirmed: said.wellknown.has(node) && isEverywhere(node) }
  })
  return {
    domain,
    participants: participants.toSorted(
      (a, b) => Number(b.confirmed) - Number(a.confirmed) || b.announced - a.announced,
    ),
    problems,
  }
}

/** The lines of a text that are for Askee. @throws AskeeError `domain/malformed` when there is text and none of them is */
export function linesOf(text: string): string[] {
  const lines = text.split(/\r?\n/).map((line) => line.trim())
  const own = lines.filter(isParticipation)
  if (own.length === 0 && lines.some((line) => line !== '')) {
    throw refuse(
      'domain/malformed',
      'The website returns something other than the file for Askee, perhaps a "not found" page.',
    )
  }
  return own
}
