/** Finds guards: `if` statements whose body begins by returning, throwing or continuing. */
import { parseAst } from 'vitest/node'

export interface Guard {
  readonly file: string
  readonly line: number
  /** The offset of the condition in the file. */
  readonly start: number
  readonly condition: string
}

/** A guard's condition was true during a test. The name is empty outside of a test. */
export interface Hit {
  readonly guard: number
  readonly file: string
  readonly test: string
}

/** What `main.ts` passes to `setup.ts`. With a log, the run records hits. Otherwise it removes the guards and repeats the hits' tests. */
export type Plan = { readonly guards: readonly Guard[] } & (
  | { readonly log: string }
  | { readonly hits: readonly Hit[] }
)

const EXITS = ['ReturnStatement', 'ThrowStatement', 'ContinueStatement']

export function findGuards(file: string, source: string): Guard[] {
  const guards: Guard[] = []
  // The replacer visits every node of the tree.
  JSON.stringify(parseAst(source, { lang: 'ts' }), (_key, node) => {
    if (node?.type === 'IfStatement' && EXITS.includes((node.consequent.body?.[0] ?? node.consequent).type)) {
      const { start, end } = node.test
      guards.push({
        file,
        line: source.slice(0, start).split('\n').length,
        start,
        condition: source.slice(start, end),
      })
    }
    return typeof node === 'bigint' ? undefined : node
  })
  return guards
}
