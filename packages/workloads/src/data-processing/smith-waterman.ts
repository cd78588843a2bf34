import { digestOf, utf8 } from '@askee/core'
import { PROTEINS } from '../data/proteins.ts'
import { badOutputError, InputWriter, readTexts } from '../wire.ts'
import { defineWorkload, type WorkloadSize } from '../workload.ts'

type ProteinName = keyof typeof PROTEINS
export type ProteinPair = readonly [ProteinName, ProteinName]

/** The default gap penalties of the EMBOSS program `water` (10 to open a gap, 0.5 to extend it), doubled to be integers. */
const GAP_OPEN = 20
const GAP_EXTEND = 1

/** Summary of the scores that `water` of EMBOSS 6.6.0 gives for all protein pairs. */
const ALL_PAIRS = '36 scores, sum 2288.0, sha256 2bf264ae2b1fe8fc'

export const smithWaterman = defineWorkload({
  name: 'smith-waterman',
  kind: 'data-processing',
  purpose: 'Compares proteins of people, hens and yeast to see how closely they are related.',
  limits: { fuel: 1_000_000_000n, outputBytes: 65_536 },
  sizes: {
    small: { tasks: proteinPairsPerTask('small'), answer: '6 scores, sum 610.5, sha256 a353081395678a37' },
    default: { tasks: proteinPairsPerTask('default'), answer: ALL_PAIRS },
    full: { tasks: proteinPairsPerTask('full'), answer: ALL_PAIRS },
  },
  *plan({ tasks }) {
    const outputs = yield tasks.map(inputOf)
    const scores = readTexts(outputs, 'one score a line', /^(?:\d{1,7}\.[05]\n)+$/).flatMap((text, i) => {
      const lines = text.trimEnd().split('\n')
      if (lines.length !== tasks[i]?.length) throw badOutputError(`${tasks[i]?.length} scores`, utf8(text))
      return lines
    })
    return summarizeScores(scores)
  },
})

/** Returns the protein pairs that each task aligns. */
export function proteinPairsPerTask(size: WorkloadSize): readonly (readonly ProteinPair[])[] {
  const names = Object.keys(PROTEINS) as ProteinName[]
  const chosen = size === 'small' ? names.slice(0, 4) : names
  const tasks = chosen.slice(0, -1).map((a, i) => chosen.slice(i + 1).map((b) => [a, b] as const))
  return size === 'full' ? tasks.flat().map((pair) => [pair]) : tasks
}

/** Summarizes alignment scores in one line: their count, their sum and a digest. */
export function summarizeScores(scores: readonly string[]): string {
  const sum = scores.reduce((total, score) => total + Number(score), 0)
  return `${scores.length} scores, sum ${sum.toFixed(1)}, sha256 ${digestOf(utf8(scores.join('\n'))).slice(0, 16)}`
}

function inputOf(pairs: readonly ProteinPair[]): Uint8Array {
  const input = new InputWriter().u32(GAP_OPEN).u32(GAP_EXTEND).u32(pairs.length)
  for (const name of pairs.flat()) {
    const letters = utf8(PROTEINS[name])
    input.u32(letters.length).bytes(letters)
  }
  return input.finish()
}
