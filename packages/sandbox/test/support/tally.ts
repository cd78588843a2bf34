import { formatMinMedianMax } from './instruction-stats.ts'

/** Counts the outcomes of generated tasks. */
export class OutcomeTally {
  readonly #traps = new Map<string, number>()
  readonly #outputs = new Set<string>()
  readonly #fuel: number[] = []

  /** Counts result lines of the form "module output trap fuel". */
  add(answers: Iterable<string>): void {
    for (const answer of answers) {
      const [, output = '', trap = '', fuel = ''] = answer.split(' ')
      this.#traps.set(trap, (this.#traps.get(trap) ?? 0) + 1)
      this.#outputs.add(output)
      this.#fuel.push(Number(fuel))
    }
  }

  /** Number of tasks for each trap code. The key `null` counts the tasks that did not trap. */
  get traps(): ReadonlyMap<string, number> {
    return this.#traps
  }

  rows(): [string, string][] {
    const byCount = [...this.#traps].sort(([, a], [, b]) => b - a)
    return [
      ...byCount.map(([trap, count]): [string, string] => [
        trap === 'null' ? 'ended without a trap' : `trap ${trap}`,
        String(count),
      ]),
      ['different outputs', String(this.#outputs.size)],
      ['fuel used', formatMinMedianMax(this.#fuel)],
    ]
  }
}

/** Formats rows as two columns. */
export function formatTwoColumns(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([name]) => name.length))
  return rows.map(([name, value]) => `  ${name.padEnd(width)}  ${value}`).join('\n')
}
