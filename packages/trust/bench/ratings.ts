/**
 * Measures how well the anomaly score finds known fraudsters on Bitcoin OTC, compared with EigenTrust. Run
 * `node packages/trust/bench/ratings.ts soc-sign-bitcoinotc.csv`. The file is published by SNAP at Stanford
 * (https://snap.stanford.edu/data/soc-sign-bitcoin-otc.html), and cited as S. Kumar, F. Spezzano, V. S. Subrahmanian and C.
 * Faloutsos, "Edge Weight Prediction in Weighted Signed Networks", ICDM 2016.
 *
 * Ground truth follows S. Kumar et al., "REV2: Fraudulent User Prediction in Rating Platforms", WSDM 2018. The site's founder and
 * the members he rated 5 or higher are trusted. A member counts as a fraudster if trusted members rated them, and always with −5
 * or lower. Ratings by trusted members are excluded from the test.
 */
import { readFileSync } from 'node:fs'
import { anomalyScore, type GoodBadTally } from '@askee/trust'

interface Rating {
  readonly from: string
  readonly to: string
  /** The rating, from −10 to 10. */
  readonly value: number
}

const FOUNDER = '35'
/** EigenTrust's restart probability (S. Kamvar, M. Schlosser, H. Garcia-Molina, WWW 2003). */
const RESTART = 0.15
const ITERATIONS = 60

function ratingsIn(file: string): Rating[] {
  return readFileSync(file, 'utf8')
    .split('\n')
    .map((line) => line.split(','))
    .filter(([from = '']) => /^\d+$/.test(from))
    .map(([from = '', to = '', value]) => ({ from, to, value: Number(value) }))
}

function truthOf(ratings: readonly Rating[]): { trusted: Set<string>; bad: Set<string> } {
  const trusted = new Set([FOUNDER])
  for (const { from, to, value } of ratings) if (from === FOUNDER && value >= 5) trusted.add(to)
  const judged = ratings.filter(({ from, to }) => trusted.has(from) && !trusted.has(to))
  const bad = new Set(judged.map(({ to }) => to))
  for (const { to, value } of judged) if (value > -5) bad.delete(to)
  return { trusted, bad }
}

/** Computes each member's anomaly score. A rating of 10 counts as one good observation, and −10 as one bad one. */
function anomalies(ratings: readonly Rating[]): Map<string, number> {
  const tallies = new Map<string, GoodBadTally>()
  for (const { to, value } of ratings) {
    const { good, bad } = tallies.get(to) ?? { good: 0, bad: 0 }
    tallies.set(to, { good: good + Math.max(0, value) / 10, bad: bad + Math.max(0, -value) / 10 })
  }
  return new Map([...tallies].map(([member, tally]) => [member, anomalyScore(tally)]))
}

/**
 * Computes each member's EigenTrust score, negated so that a higher score is more suspicious. A member who rated nobody
 * positively is treated as trusting all members equally.
 */
function eigenTrust(ratings: readonly Rating[]): Map<string, number> {
  const members = [...new Set(ratings.flatMap(({ from, to }) => [from, to]))]
  const good = ratings.filter(({ value }) => value > 0)
  const given = new Map<string, number>()
  for (const { from, value } of good) given.set(from, (given.get(from) ?? 0) + value)
  let trust = new Map(members.map((member) => [member, 1 / members.length]))
  for (let iteration = 0; iteration < ITERATIONS; iteration++) {
    const idle = members.reduce((sum, one) => sum + (given.has(one) ? 0 : (trust.get(one) as number)), 0)
    const base = (RESTART + (1 - RESTART) * idle) / members.length
    const next = new Map(members.map((member) => [member, base]))
    for (const { from, to, value } of good) {
      const share = ((trust.get(from) as number) * value) / (given.get(from) as number)
      next.set(to, (next.get(to) as number) + (1 - RESTART) * share)
    }
    trust = next
  }
  return new Map([...trust].map(([member, value]) => [member, -value]))
}

/**
 * Computes the area under the ROC curve, the probability that a bad member scores higher than another member, with its
 * 95 % confidence interval (E. DeLong, D. DeLong, D. Clarke-Pearson, "Comparing the Areas under Two or More Correlated
 * Receiver Operating Characteristic Curves", Biometrics 1988).
 */
export function areaUnderCurve(
  bad: readonly number[],
  others: readonly number[],
): { readonly area: number; readonly from: number; readonly to: number } {
  const above = (one: number, other: number): number => (one > other ? 1 : one === other ? 0.5 : 0)
  const mean = (values: readonly number[]): number =>
    values.reduce((sum, value) => sum + value, 0) / values.length
  const ofBad = bad.map((one) => mean(others.map((other) => above(one, other))))
  const ofOthers = others.map((other) => mean(bad.map((one) => above(one, other))))
  const area = mean(ofBad)
  const variance = (values: readonly number[]): number =>
    values.reduce((sum, value) => sum + (value - area) ** 2, 0) / (values.length - 1) / values.length
  const margin = 1.96 * Math.sqrt(variance(ofBad) + variance(ofOthers))
  return { area, from: Math.max(0, area - margin), to: Math.min(1, area + margin) }
}

if (import.meta.main) {
  const [file] = process.argv.slice(2)
  if (file === undefined) throw new Error('name the file with the ratings')
  const all = ratingsIn(file)
  const { trusted, bad } = truthOf(all)
  const ratings = all.filter(({ from }) => !trusted.has(from))
  const rated = [...new Set(ratings.map(({ to }) => to))]
  for (const [name, scores] of [
    ['anomaly', anomalies(ratings)],
    ['EigenTrust', eigenTrust(ratings)],
  ] as const) {
    const of = (members: readonly string[]) => members.map((member) => scores.get(member) as number)
    const known = of(rated.filter((member) => bad.has(member)))
    for (const [against, others] of [
      ['all others', rated.filter((member) => !bad.has(member))],
      ['the trusted', rated.filter((member) => trusted.has(member))],
    ] as const) {
      const { area, from, to } = areaUnderCurve(known, of(others))
      process.stdout.write(
        `${name}: ${known.length} bad members against ${against} (${others.length}): ${area.toFixed(3)} (${from.toFixed(3)} to ${to.toFixed(3)})\n`,
      )
    }
  }
}
