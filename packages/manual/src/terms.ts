/** Turns text into the terms that the search compares: word stems, known phrases and error codes. */
import { stemmer } from 'stemmer'
import { SYNONYMS, WORD_FORMS } from './synonyms.ts'

/** One idea of a query: each term that can stand for it, with the share of a match that this term earns. */
export type Concept = ReadonlyMap<string, number>

/** What the manual's word earns when the query has a synonym of it. */
const SYNONYM_WEIGHT = 0.7
/** What a single word of a phrase earns. */
const PART_WEIGHT = 0.6
/** What a word earns in place of one that the manual lacks. */
const CORRECTION_WEIGHT = 0.5
/** Shorter words are too easily mistaken for others. */
const MIN_CORRECTED_LENGTH = 5
const MAX_PHRASE_WORDS = 4
const WORD = /[\p{L}\p{N}]+\+*/gu
const ERROR_CODE = /\b[a-z]{1,20}\/[a-z-]+/g
/** Words that questions contain whatever their subject is. */
const STOP_WORDS = new Set(
  `a about actually after again all also always am an and any anybody anymore anyone anything are as askee at be because been
  being but by can could did do does doing during each else even ever every for from get gets getting give go goes going gone got
  had has have having he hello her here him his how i if in into is it its just keeps know let like look looks made make makes
  making may me might mine more much must my myself need needs now of off ok okay on ones onto or our out over please possible
  put really right say says seem seems shall she should since so some somebody somehow someone something still such tell than
  that the their them then there these they thing things this those to too up us very via want wanted wants was way we went were
  what whether which while whole will with would yet you your`.split(/\s+/),
)

/** The stem of each word seen so far, which includes the manual's. The stemmer would make "news" the same as "new". */
const stems = new Map([['news', 'news']])
const baseStems = new Map(
  Object.entries(WORD_FORMS).flatMap(([base, forms]) =>
    forms.split(' ').map((form) => [stemmer(form), stemmer(base)] as const),
  ),
)
/** For each word or phrase in the table of synonyms, the concept that it stands for. */
const concepts = new Map<string, Map<string, number>>()
/** The known phrases' beginnings, so that a scan can stop at the first word that continues none. */
const phraseStarts = new Set<string>()

for (const [manualWords, everydayWords] of Object.entries(SYNONYMS)) {
  const targets = manualWords.split(', ').map(addPhrase)
  for (const term of [...targets, ...everydayWords.split(', ').map(addPhrase)]) {
    const concept = concepts.get(term) ?? new Map([[term, 1]])
    for (const target of targets) if (target !== term) concept.set(target, SYNONYM_WEIGHT)
    concepts.set(term, concept)
  }
}

/** Returns the terms of a text, with repeats. A known phrase counts in addition to its words. */
export function listTerms(text: string): string[] {
  const words = splitWords(text)
  const stemmed = words.map(stem)
  const terms = stemmed.filter((_, position) => !STOP_WORDS.has(words[position] ?? ''))
  for (const position of stemmed.keys()) terms.push(...findPhrases(stemmed, position))
  return [...terms, ...(text.match(ERROR_CODE) ?? [])]
}

/** Splits a query into its concepts. A known error code is one, and so is the longest known phrase at each position. */
export function listConcepts(query: string, isIndexed: (term: string) => boolean): Concept[] {
  const codes = query.match(ERROR_CODE)?.filter(isIndexed) ?? []
  const words = splitWords(query.replace(ERROR_CODE, (code) => (isIndexed(code) ? '' : code)))
  const stemmed = words.map(stem)
  const found = new Map<string, Concept>(codes.map((code) => [code, new Map([[code, 1]])]))
  for (let position = 0; position < words.length;) {
    const term = findPhrases(stemmed, position).at(-1) ?? stemmed[position] ?? ''
    const parts = words.slice(position, position + term.split(' ').length)
    position += parts.length
    const meaningful = parts.filter((word) => !STOP_WORDS.has(word))
    if (parts.length === 1 && meaningful.length === 0) continue
    const own = meaningful.map((word): [string, number] => [stem(word), PART_WEIGHT])
    const concept = concepts.get(term) ?? (isIndexed(term) ? [[term, 1]] : listCorrections(parts[0] ?? ''))
    found.set(term, new Map([...own, ...concept]))
  }
  return [...found.values()]
}

/** Returns the terms for the words that complete a word, or differ from it by one typo. */
function listCorrections(word: string): [term: string, weight: number][] {
  if (word.length < MIN_CORRECTED_LENGTH) return []
  return [...stems]
    .filter(([other]) => other.startsWith(word) || differByTypo(word, other))
    .flatMap(([, term]) => [...(concepts.get(term) ?? [[term, 1] as const])])
    .map(([term, weight]) => [term, weight * CORRECTION_WEIGHT])
}

/** Whether one letter was replaced, added or left out, or two neighbors were swapped. */
function differByTypo(a: string, b: string): boolean {
  let at = 0
  while (at < a.length && a[at] === b[at]) at++
  const restIsEqual = (inA: number, inB: number): boolean => a.slice(at + inA) === b.slice(at + inB)
  const isSwapped = a[at] === b[at + 1] && a[at + 1] === b[at] && restIsEqual(2, 2)
  return restIsEqual(1, 1) || restIsEqual(1, 0) || restIsEqual(0, 1) || isSwapped
}

/** Returns the known phrases that begin at a position, the shortest first. */
function findPhrases(stemmed: readonly string[], start: number): string[] {
  const phrases: string[] = []
  let phrase = stemmed[start] ?? ''
  if (!phraseStarts.has(phrase)) return phrases
  for (const word of stemmed.slice(start + 1, start + MAX_PHRASE_WORDS)) {
    phrase += ` ${word}`
    if (concepts.has(phrase)) phrases.push(phrase)
    if (!phraseStarts.has(phrase)) break
  }
  return phrases
}

function addPhrase(phrase: string): string {
  const stemmed = splitWords(phrase).map(stem)
  for (let length = 1; length < stemmed.length; length++) phraseStarts.add(stemmed.slice(0, length).join(' '))
  return stemmed.join(' ')
}

/** Returns the words in lower case. Every negated verb, with or without its apostrophe, becomes "not". */
function splitWords(text: string): string[] {
  return (
    text
      .toLowerCase()
      .replace(/\b(?:cannot|(?:ca|wo|do|does|did|is|are|was|has|have|could|would|should)n['’]?t)\b/g, 'not')
      .replace(/['’](?:s|m|re|ve|ll|d)\b/g, '')
      .match(WORD) ?? []
  )
}

function stem(word: string): string {
  const known = stems.get(word)
  if (known !== undefined) return known
  const stemmed = stemmer(word)
  stems.set(word, baseStems.get(stemmed) ?? stemmed)
  return stem(word)
}

/** Returns each pair of neighboring words, including stop words. Pairs tell "my job" from "my computer". */
export function listPairs(text: string): string[] {
  const stemmed = splitWords(text).map(stem)
  return stemmed.slice(1).map((word, position) => `${stemmed[position]} ${word}`)
}
