/** Searches the real manual. A language model wrote and labelled the searches, and the keywords were developed with them. */
import { createSearch, parsePage } from '@askee/manual'
import { readSources } from '@askee/manual/files'
import { expect, it } from 'vitest'
import { findSection, KEYWORDS } from '../../packages/manual/src/keywords/index.ts'

/** Each search, and the page or the word of a heading that answers it. */
const SEARCHES: readonly (readonly [query: string, target: RegExp])[] = [
  ['computer gets hot', /rules#.*(?:fan|hot|temperature)/],
  ['my laptop is really loud', /rules#.*(?:fan|quiet)/],
  ['overheating', /rules#.*(?:fan|hot|temperature)/],
  ['is this a virus', /safe/],
  ['will my power bill go up', /^volunteers\/.*cost/],
  ['only on weekends', /rules#.*(?:night|days|hours)/],
  ['I have a monthly data cap', /traffic/],
  ['I bought a new laptop', /new-computer/],
  ['does it phone home', /telemetry/],
  ['how do I get rid of askee', /uninstall/],
  ['wrong answers', /^researchers\/trust/],
  ['cheaters', /^researchers\/(?:trust|reputation)/],
  ['kick out a volunteer', /remove|block/],
  ['how do I abort a job', /cancel/],
  ['can I close my laptop while the job runs', /^researchers\/queue/],
  ['my data is confidential', /^researchers\/volunteers/],
  ['can I run R code', /languages/],
  ['get a DOI', /^researchers\/records/],
  ['how do I find people to help', /^researchers\/inviting/],
  ['behind NAT', /^operators\/reaching-each-other/],
  ['run on our HPC', /^operators\/clusters/],
  ['my laptop was stolen', /stolen/],
  ['hard drive died', /restore|recovery/],
  ['no space left on device', /disk/],
  ['task/clock', /^troubleshooting/],
  ['store/in-use', /^troubleshooting/],
]

const sources = await readSources()
const search = createSearch(sources)
const rankOf = ([query, answer]: (typeof SEARCHES)[number]): number =>
  search(query, 5).findIndex(({ target }) => answer.test(target))

it('OPS-8 lists an answer to each search in plain words', () => {
  expect(SEARCHES.filter((sample) => rankOf(sample) === -1)).toEqual([])
})

it('OPS-8 puts the answer first for all but three searches', () => {
  const missed = SEARCHES.filter((sample) => rankOf(sample) !== 0).map(([query]) => query)
  expect(missed.length, missed.join('; ')).toBeLessThanOrEqual(3)
})

// A reworded heading loses only its keywords, so a few may lag behind the pages.
it('OPS-8 has the sections for all but ten entries of the keywords', () => {
  const stale = Object.entries(KEYWORDS).flatMap(([topic, sections]) => {
    const page = parsePage(topic, sources[topic] ?? '')
    return Object.keys(sections)
      .filter((part) => page[findSection(part, page)] === undefined)
      .map((part) => `${topic}#${part}`)
  })
  expect(stale.length, stale.join(' ')).toBeLessThanOrEqual(10)
})
