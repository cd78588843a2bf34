import MiniSearch from 'minisearch'
import { stemmer } from 'stemmer'
import { parsePage, textOf } from './page.ts'
import { INDEX_TOPIC, type Sources } from './topics.ts'

export interface SearchResult {
  /** `TOPIC#ANCHOR`, or only the topic for the start of a page. */
  readonly target: string
  /** The title of the section's page. */
  readonly title: string
  readonly heading: string
  /** The part of the section that has the most words of the query. */
  readonly excerpt: string
}

interface Entry extends Omit<SearchResult, 'excerpt'> {
  readonly id: number
  readonly text: string
}

const MAX_EXCERPT_LENGTH = 160
/** How much more a word counts in a heading than in the text. */
const HEADING_BOOST = 3
/** Factors for the scores of pages that are not guides, so that a guide's section comes before a reference's. */
const WEIGHTS: readonly (readonly [target: RegExp, weight: number])[] = [
  [/^reference\/(?:protocol|scheduler|determinism|api-reference)/, 0.2],
  [new RegExp(`^(?:reference/command-reference|security/|${INDEX_TOPIC})`), 0.4],
  [/^(?:reference\/|glossary)/, 0.6],
]
/** Words that questions contain whatever their subject is. */
const STOP_WORDS = new Set(
  'a an and are askee at be can do does for how i in is it me my of on or s the this to what with'.split(' '),
)

/** Indexes the manual, and returns a function that finds the best `count` sections for a query. */
export function createSearch(sources: Sources): (query: string, count: number) => SearchResult[] {
  const entries = Object.entries(sources)
    .flatMap(([topic, markdown]) => listEntries(topic, markdown))
    .map((entry, id): Entry => ({ ...entry, id }))
  const index = new MiniSearch<Entry>({
    fields: ['heading', 'title', 'text'],
    tokenize,
    processTerm: toTerm,
    searchOptions: {
      boost: { heading: HEADING_BOOST },
      boostDocument: (id) => WEIGHTS.find(([target]) => target.test(entries[id]?.target ?? ''))?.[1] ?? 1,
    },
  })
  index.addAll(entries)
  return (query, count) => {
    const exact = index.search(query)
    const found = exact.length > 0 ? exact : index.search(query, { prefix: true, fuzzy: 0.2 })
    return found.slice(0, count).map(({ id, terms }) => {
      const { target, title, heading, text } = entries[id] as Entry
      return { target, title, heading, excerpt: selectExcerpt(text, terms) }
    })
  }
}

function listEntries(topic: string, markdown: string): Omit<Entry, 'id'>[] {
  const page = parsePage(topic, markdown)
  const title = textOf(page[0]?.heading ?? [])
  return page.map(({ anchor, heading, body }, position) => ({
    target: position === 0 ? topic : `${topic}#${anchor}`,
    title,
    heading: textOf(heading),
    text: textOf(body),
  }))
}

function tokenize(text: string): string[] {
  return text.toLowerCase().match(/[\p{L}\p{N}]+\+*/gu) ?? []
}

function toTerm(word: string): string | null {
  return STOP_WORDS.has(word) ? null : stemmer(word)
}

/** Returns the text from the start of the first sentence that has the most of the terms. */
function selectExcerpt(text: string, terms: readonly string[]): string {
  const sentences = text.split(/(?<=[.?!]) /)
  const counts = sentences.map((sentence) => {
    const present = tokenize(sentence).map(toTerm)
    return terms.filter((term) => present.includes(term)).length
  })
  const rest = sentences.slice(counts.indexOf(Math.max(...counts))).join(' ')
  if (rest.length <= MAX_EXCERPT_LENGTH) return rest
  return `${rest.slice(0, MAX_EXCERPT_LENGTH).replace(/ \S*$/, '')} …`
}
