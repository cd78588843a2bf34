import MiniSearch from 'minisearch'
import { listPassages, quote } from './excerpt.ts'
import { findSection, KEYWORDS } from './keywords/index.ts'
import { type Content, parsePage, type Section, textOf } from './page.ts'
import { listTerms } from './terms.ts'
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

/** How much a word counts in each field. */
const FIELD_WEIGHTS = { heading: 2, keywords: 6, title: 1, text: 1 }
/** Factors for the scores of pages that are not guides, so that a guide's section comes before a reference's. */
const PAGE_WEIGHTS: readonly (readonly [topic: RegExp, weight: number])[] = [
  [/^(?:reference\/(?:protocol|scheduler|determinism|api-reference)|changelog)/, 0.3],
  [new RegExp(`^(?:reference/command-reference|security/|${INDEX_TOPIC})`), 0.5],
  [/^(?:reference\/|glossary)/, 0.65],
]
/** Shorter words are too easily mistaken for others. */
const CORRECTABLE_WORD = /\b[a-z]{5,30}\b(?!['’])/gi
/** Limits the time that a pasted text takes. */
const MAX_QUERY_LENGTH = 500

/** Indexes the manual, and returns a function that finds the best `count` sections for a query. */
export function createSearch(sources: Sources): (query: string, count: number) => SearchResult[] {
  const entries = Object.entries(sources).flatMap(([topic, text]) =>
    listEntries(topic, parsePage(topic, text)),
  )
  const documents = entries.map((entry, id) => ({ ...entry, id, text: textOf(entry.body) }))
  const index = new MiniSearch({
    fields: Object.keys(FIELD_WEIGHTS),
    tokenize: listTerms,
    searchOptions: { boost: FIELD_WEIGHTS, boostDocument: (id: number) => (entries[id] as Entry).weight },
  })
  index.addAll(documents)
  // A typo changes a word's stem unpredictably, so whole words have an index of their own.
  const vocabulary = new MiniSearch({ fields: ['id'] })
  const prose = documents.map(({ heading, keywords, text }) => `${heading} ${keywords} ${text}`).join(' ')
  vocabulary.addAll([...new Set(prose.toLowerCase().match(CORRECTABLE_WORD))].map((id) => ({ id })))
  const correct = (word: string): string => {
    if (listTerms(word).length === 0 || index.search(word).length > 0) return word
    // Swapped letters count as two edits.
    return vocabulary.search(word, { prefix: true, fuzzy: 2 })[0]?.id ?? word
  }
  return (query, count) =>
    index
      .search(query.slice(0, MAX_QUERY_LENGTH).replace(CORRECTABLE_WORD, correct))
      .slice(0, count)
      .map(({ id, terms }) => {
        const { target, title, heading, body } = entries[id] as Entry
        return { target, title, heading, excerpt: selectExcerpt(heading, body, terms) }
      })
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

/** Quotes the first passage that has the most of the matched terms, or the section's start if its heading has them all. */
function selectExcerpt(heading: string, body: readonly Content[], terms: readonly string[]): string {
  const countIn = (text: string): number => {
    const own = listTerms(text)
    return terms.filter((term) => own.includes(term)).length
  }
  const isAnswered = countIn(heading) === terms.length
  const [best] = listPassages(body)
    .map((passage) => ({ passage, count: isAnswered ? 0 : countIn(passage.text) }))
    .sort((a, b) => b.count - a.count)
  return best === undefined ? '' : quote(best.passage)
}
