/** Lines whose full form scripts may parse, each with its form for people. */
const SHORT_FORMS: readonly (readonly [full: RegExp, short: string])[] = [
  [/^campaign ([\da-f]{12})[\da-f]{52}: (.+), f = \d+$/gm, 'job $1: $2'],
  [/^cancelled \(campaign ([\da-f]{12})[\da-f]{52}\)/gm, 'cancelled job $1'],
  [/^campaign {2}/gm, 'job       '],
  [/^node {6}(?=12D3)/gm, 'computer  '],
  [/^node (?=12D3)/gm, 'computer '],
  [/^no campaigns yet$/g, 'no jobs yet'],
  [/^campaigns (?=\d+ (?:running|frozen))/gm, 'jobs      '],
  [/\n(?:executor {2}|credit {4}).*/g, ''],
  [/: \d+ units of fuel$/gm, ''],
  [/, 0 lies found, 0 results recomputed(?=;)/g, ', and no wrong one found'],
  [/; (?:too few were audited to give a bound|with 95 % confidence at most)[^.\n]*/g, ''],
]

/** Shortens the notes of a job or a node's status for people: without fuel, engines, statistical bounds and full IDs. */
export function omitDetails(text: string): string {
  return SHORT_FORMS.reduce((rest, [full, short]) => rest.replace(full, short), text)
}
