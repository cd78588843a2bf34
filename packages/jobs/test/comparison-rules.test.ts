import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { utf8 } from '@askee/core'
import { expect, it } from 'vitest'
import { compareOutputs } from '../src/comparison/difference.ts'
import { WITHOUT_FMA } from '../src/comparison/rules.ts'

const PYTHONPATH = fileURLToPath(new URL('../../python/src', import.meta.url))
const hasPython = spawnSync('python3', ['-c', 'import sys; assert sys.version_info >= (3, 9)']).status === 0
const JUDGE = `
import json, sys
from askee._difference import WITHOUT_FMA, differences
def judge(task, native):
    return next(("unknown" if one.is_doubtful else "different" for one in differences(task, native, native)), "same")
print(json.dumps([WITHOUT_FMA, [judge(*pair) for pair in json.load(sys.stdin, parse_int=float)]]))`

const output = (x: number) => ({
  stdout: utf8(x.toExponential(16)),
  stderr: utf8(''),
  files: [],
  exitCode: 0,
})

it.skipIf(!hasPython)('WSM-9 programs and Python functions are compared by the same thresholds', () => {
  const sizes = Array.from({ length: 40 }, (_, i) => (Math.PI / 1.1) * 10 ** (i - 30))
  const pairs = sizes.flatMap((x) => [1 + 5e-7, 1.1, -1, 0].map((factor) => [x * factor, x] as const))
  pairs.push([1 + 2e-6, 1])
  const verdicts = pairs.map(([task, native]) => compareOutputs(output(task), [output(native)]).type)
  const env = { PATH: process.env.PATH, PYTHONPATH }
  const { stdout } = spawnSync('python3', ['-B', '-c', JUDGE], { env, input: JSON.stringify(pairs) })
  const [tunables, theirs] = JSON.parse(String(stdout))
  const labelled = (all: string[]): string[] => pairs.map((pair, i) => `${pair.join(' and ')}: ${all[i]}`)
  expect([tunables, labelled(theirs)]).toEqual([WITHOUT_FMA, labelled(verdicts)])
  expect(new Set(verdicts).size).toBe(3)
})
