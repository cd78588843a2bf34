/** Turns text into the terms that the search compares: word stems and error codes. */
import { stemmer } from 'stemmer'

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

/** Returns the terms of a text, with repeats. Every negated verb, with or without its apostrophe, becomes "not". */
export function listTerms(text: string): string[] {
  const words = text
    .toLowerCase()
    .replace(/\b(?:cannot|(?:ca|wo|do|does|did|is|are|was|has|have|could|would|should)n['’]?t)\b/g, 'not')
    .replace(/['’](?:s|m|re|ve|ll|d)\b/g, '')
    .match(WORD)
  const stems = (words ?? []).filter((word) => !STOP_WORDS.has(word)).map(stemmer)
  return [...stems, ...(text.match(ERROR_CODE) ?? [])]
}
