import { digestOf, utf8 } from '@askee/core'
import { syntheticText } from '../data/synthetic-text.ts'
import { readTexts } from '../wire.ts'
import { defineWorkload, type WorkloadSize } from '../workload.ts'

const SEED = 20_240_229

const SIZES = {
  small: { bytes: 64_000, tasks: 4, answer: '14757 words, 3590 different, sha256 1ebd7f5274bb7fc2' },
  default: { bytes: 512_000, tasks: 6, answer: '118162 words, 7776 different, sha256 a685271e83d2ec56' },
  full: { bytes: 6_400_000, tasks: 50, answer: '1477553 words, 8191 different, sha256 c37f76aa39685498' },
}

export const wordHistogram = defineWorkload({
  name: 'word-histogram',
  kind: 'data-processing',
  purpose: 'Counts how often each word occurs in a text.',
  limits: { fuel: 1_000_000_000n, outputBytes: 1 << 20 },
  sizes: SIZES,
  *plan({ bytes, tasks }) {
    const outputs = yield shardsOf(syntheticText(bytes, SEED), tasks).map(utf8)
    const total = new Map<string, number>()
    for (const lines of readTexts(outputs, 'a word and its count a line', /^(?:[a-z]+ \d{1,10}\n)*$/)) {
      for (const line of lines.trimEnd().split('\n')) {
        const [word = '', count] = line.split(' ')
        if (word !== '') total.set(word, (total.get(word) ?? 0) + Number(count))
      }
    }
    return summarizeHistogram(total)
  },
})

/**
 * The text that a campaign of this size counts.
 * @internal
 */
export function generateCampaignText(size: WorkloadSize): string {
  return syntheticText(SIZES[size].bytes, SEED)
}

/** Summarizes a histogram in one line: the word count, the distinct word count, and a digest of all counts. */
export function summarizeHistogram(histogram: ReadonlyMap<string, number>): string {
  const words = histogram.values().reduce((sum, count) => sum + count, 0)
  const lines = [...histogram].map(([word, count]) => `${word} ${count}\n`).sort()
  const digest = digestOf(utf8(lines.join(''))).slice(0, 16)
  return `${words} words, ${histogram.size} different, sha256 ${digest}`
}

/** Splits a text into parts of about equal length, at spaces so that no word is divided. */
function shardsOf(text: string, parts: number): readonly string[] {
  const cuts = Array.from({ length: parts - 1 }, (_, i) =>
    text.indexOf(' ', Math.floor((text.length * (i + 1)) / parts)),
  )
  return [0, ...cuts].map((cut, i) => text.slice(cut, cuts[i]))
}
