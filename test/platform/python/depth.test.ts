import { join } from 'node:path'
import { expect, it } from 'vitest'
import { askee } from '../../fixtures/askee.ts'

const EXPECTED = `cache 1045
getattr 7
repr 1801
calls 900 899 b 0
json True
copies 1801 1801
finalizers 100000
source 2501 2501 11246250000 11246250000
parentheses 2690
endless RecursionError RecursionError RecursionError
`

async function run(...options: string[]) {
  const script = join(import.meta.dirname, 'depth.py')
  const { stdout, stderr } = await askee(['run', script, '--local', '--no-compare', ...options])
  expect(stdout, stderr).toBe(EXPECTED)
  return /(\d+) units of fuel/.exec(stderr)![1]
}

it('WSM-11 Python recurses deeply and compiles long expressions, for the same fuel with checkpoints', async () => {
  const fuel = await run()
  // A task that is chosen by name runs with checkpoints.
  expect(await run('--task', 'output')).toBe(fuel)
}, 900_000)
