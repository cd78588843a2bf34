/** Applies a plan to the modules that the tests load. No file changes. */
import { appendFileSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { beforeEach, expect } from 'vitest'
import type { Plan } from './guards.ts'

const plan: Plan = JSON.parse(readFileSync(process.env.ASKEE_MUTATION_PLAN as string, 'utf8'))
const isFirstFile = !('evaluateGuard' in globalThis)
const file = expect.getState().testPath
const seen = new Set<number>()
let test = ''

beforeEach(({ task, skip }) => {
  test = task.id
  seen.clear()
  if ('hits' in plan && !plan.hits.some((hit) => hit.file === file && [test, ''].includes(hit.test))) skip()
})

function evaluateGuard(guard: number, value: unknown): boolean {
  if (!value || 'hits' in plan) return false
  if (!seen.has(guard)) appendFileSync(plan.log, `${JSON.stringify({ guard, file, test })}\n`)
  seen.add(guard)
  return true
}
Object.assign(globalThis, { evaluateGuard })

if (isFirstFile) {
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      const own = [...plan.guards.entries()].filter(([, guard]) => url.endsWith(`/${guard.file}`))
      if (own.length === 0) return loaded
      let source = Buffer.from(loaded.source as Uint8Array).toString()
      for (const [i, { start, condition }] of own.sort(([, a], [, b]) => b.start - a.start))
        source = `${source.slice(0, start)}evaluateGuard(${i}, ${condition})${source.slice(start + condition.length)}`
      return { ...loaded, source }
    },
  })
}
