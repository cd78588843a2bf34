import { listPassages, quote } from './excerpt.ts'
import { findSection, KEYWORDS } from './keywords/index.ts'
import { type Content, parsePage, type Section, textOf } from './page.ts'
import { type Field, TermIndex } from './term-index.ts'
import { type Concept, listConcepts, listPairs, listTerms } from './terms.ts'
import { INDEX_TOPIC, type Sources } from './topics.ts'

export interface SearchResult {
  /** `TOPIC#ANCHOR`, or only the topic for the start of a page. */
  readonly target: string
  /** The title of the section's page. */
  readonly title: string
  readonly heading: string
  /** The sentence or table row of the section that matches the query best. */
  readonly excerpt: string
}

interface Entry extends Omit<SearchResult, 'excerpt'> {
  readonly keywords: string
  readonly body: readonly Content[]
  /** The factor for the section's score. */
  readonly weight: number
}

/** A concept of the query, and the sections that have it. */
interface Match {
  readonly concept: Concept
  /** The score of each such section, by its position among the entries. */
  readonly scores: ReadonlyMap<number, number>
  /** The best of the scores. It is low for a concept that most sections have. */
  readonly importance: number
}

/** How often a word counts in each field. The count saturates, so one common word cannot outweigh the others. */
const FIELD_WEIGHTS = { heading: 3, keywords: 4, title: 1 }
/** The number of terms in a typical section. A word counts less in a longer one. */
const TYPICAL_LENGTH = 100
/** Factors for the scores of pages that are not guides, so that a guide's section comes before a reference's. */
const PAGE_WEIGHTS: readonly (readonly [topic: RegExp, weight: number])[] = [
  [/^(?:reference\/(?:protocol|scheduler|determinism|api-reference)|changelog)/, 0.3],
  [new RegExp(`^(?:reference/command-reference|security/|${INDEX_TOPIC})`), 0.5],
  [/^(?:reference\/|glossary)/, 0.65],
]
/** A word that few sections have may still be common in speech, so it earns no more than this. */
const MAX_RARITY = 4.5
/** How many sections are ranked a second time, by how closely their headings and keywords fit the query. */
const CANDIDATES = 40
/** Limits the time that a pasted text takes. */
const MAX_QUERY_LENGTH = 500

/** Indexes the manual, and returns a function that finds the best `count` sections for a query. */
export function createSearch(sources: Sources): (query: string, count: number) => SearchResult[] {
  const entries = Object.entries(sources).flatMap(([topic, text]) =>
    listEntries(topic, parsePage(topic, text)),
  )
  const index = new TermIndex(entries.map(listFields))
  return (text, count) => {
    const query = text.slice(0, MAX_QUERY_LENGTH)
    const matches = listConcepts(query, (term) => index.has(term)).map((concept) =>
      findConcept(index, concept),
    )
    return entries
      .map((entry, id) => ({ entry, score: entry.weight * scoreSection(id, matches) }))
      .filter(({ score }) => score > 0)
      .sort((a, b) => b.score - a.score)
      .slice(0, Math.max(count, CANDIDATES))
      .map(({ entry, score }) => ({ entry, score: score * (1 + rateFit(entry, query, matches)) }))
      .sort((a, b) => b.score - a.score)
      .slice(0, count)
      .map(({ entry: { target, title, heading, body } }) => ({
        target,
        title,
        heading,
        excerpt: selectExcerpt(heading, body, matches),
      }))
  }
}

function listEntries(topic: string, page: readonly Section[]): Entry[] {
  const title = textOf(page[0]?.heading ?? [])
  const weight = PAGE_WEIGHTS.find(([topics]) => topics.test(topic))?.[1] ?? 1
  const keywords = new Map(
    Object.entries(KEYWORDS[topic] ?? {}).map(([part, words]) => [findSection(part, page), words]),
  )
  return page.map(({ anchor, heading, body }, position) => ({
    target: position === 0 ? topic : `${topic}#${anchor}`,
    title,
    heading: textOf(heading),
    keywords: keywords.get(position) ?? '',
    body,
    weight,
  }))
}

function listFields({ title, heading, keywords, body }: Entry): Field[] {
  const text = listTerms(textOf(body))
  return [
    { terms: listTerms(heading), weight: FIELD_WEIGHTS.heading },
    { terms: listTerms(keywords), weight: FIELD_WEIGHTS.keywords },
    { terms: listTerms(title), weight: FIELD_WEIGHTS.title },
    { terms: text, weight: (2 * TYPICAL_LENGTH) / (TYPICAL_LENGTH + text.length) },
  ]
}

/** Scores each section by its best term for a concept. */
function findConcept(index: TermIndex, concept: Concept): Match {
  // A rare synonym must not make a common word important.
  const maxRarity = Math.min(
    MAX_RARITY,
    ...[...concept].filter(([, weight]) => weight === 1).map(([term]) => index.measureRarity(term)),
  )
  const scores = new Map<number, number>()
  for (const [term, weight] of concept) {
    const rarity = Math.min(index.measureRarity(term), maxRarity)
    for (const [id, strength] of index.findDocuments(term))
      scores.set(id, Math.max(scores.get(id) ?? 0, weight * rarity * strength))
  }
  return { concept, scores, importance: Math.max(0, ...scores.values()) }
}

/** Adds a section's scores, and lowers the sum if the section lacks a part of the query. */
function scoreSection(id: number, matches: readonly Match[]): number {
  const sum = matches.reduce((total, { scores }) => total + (scores.get(id) ?? 0), 0)
  return sum * Math.sqrt(measureCoverage(matches, ({ scores }) => Number(scores.has(id))))
}

/** Rates how much of a query's meaning and wording a section's heading and keywords have. */
function rateFit({ heading, keywords }: Entry, query: string, matches: readonly Match[]): number {
  const label = `${heading} ${keywords}`
  const known = new Set(listPairs(label))
  const pairs = listPairs(query)
  const wording = pairs.filter((pair) => known.has(pair)).length / Math.max(pairs.length, 1)
  const closest = Math.max(
    ...[heading, ...keywords.split(',')].map((phrase) => measureSimilarity(matches, phrase)),
  )
  return (
    2 * (measureTextCoverage(matches, label) + closest) + wording + measureTextCoverage(matches, heading) / 2
  )
}

/** Returns 1 for a phrase that has the whole query and nothing else, and less for each missing or further word. */
function measureSimilarity(matches: readonly Match[], phrase: string): number {
  const words = listTerms(phrase).filter((term) => !term.includes(' '))
  const asked = words.filter((word) => matches.some(({ concept }) => concept.has(word)))
  return asked.length === 0 ? 0 : (measureTextCoverage(matches, phrase) * asked.length) / words.length
}

/** Quotes the first passage that has the most of the query, or the section's start if its heading has all of it. */
function selectExcerpt(heading: string, body: readonly Content[], matches: readonly Match[]): string {
  const unanswered = measureTextCoverage(matches, heading) === 1 ? [] : matches
  const [best] = listPassages(body)
    .map((passage) => ({ passage, coverage: measureTextCoverage(unanswered, passage.text) }))
    .sort((a, b) => b.coverage - a.coverage)
  return best === undefined ? '' : quote(best.passage)
}

function measureTextCoverage(matches: readonly Match[], text: string): number {
  const terms = listTerms(text)
  return measureCoverage(matches, ({ concept }) =>
    Math.max(0, ...terms.map((term) => concept.get(term) ?? 0)),
  )
}

/** Returns the share of the query, from 0 to 1, given the share of each concept. */
function measureCoverage(matches: readonly Match[], shareOf: (match: Match) => number): number {
  const total = matches.reduce((sum, { importance }) => sum + importance, 0)
  return total === 0 ? 0 : matches.reduce((sum, match) => sum + match.importance * shareOf(match), 0) / total
}
