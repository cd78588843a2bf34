import { utf8 } from '@askee/core'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { areLinesEqual, compareOutputs } from '../src/comparison/difference.ts'

const output = (text: string) => ({ stdout: utf8(text), stderr: utf8(''), files: [], exitCode: 0 })

it.each([
  ['same', 'x 0.30000000000000004\r\n', ['x  0.3\n']],
  ['same', '0.606455E+00 0.1E-03', ['0.606455D+00 0.1D-03']],
  ['different', '0.606455E+00', ['0.606455D+01']],
  ['same', '1.2345 -nan -0.0 2.2e-16', ['1.2346 nan 0.0 0']],
  [
    'same',
    '7\n# CPU time: 0.00u\nSat Jan  1 00:00:00 2000',
    ['7\n# CPU time: 0.31u\nMon May  4 10:00:00 2026'],
  ],
  ['different', '10000000001', ['10000000002']],
  ['different', '0.1', ['0.2']],
  ['different', 'p=1e-50', ['p=1e-30']],
  ['different', '0', ['6.626e-34']],
  ['different', '1.610e-19', ['1.602e-19']],
  ['same', '2.220446e-16 -3.1e-17', ['4.440892e-16 1.2e-16']],
  ['unknown', 'h=4.1357e-15', ['h=6.5821e-16']],
  ['different', 'time 3.5', ['time 9.5']],
  ['different', '', ['1\n2\n3\n4', '5\n6\n7\n8']],
  ['different', 'hit\nhit', ['hit']],
  ['different', '0.5\nsum 1', ['0.7\nsum 2', '0.9\nsum 2']],
  ['unknown', 'pi\n3.2', ['pi\n3.1', 'pi\n3.0']],
  ['unknown', 'sum 1, elapsed 0', ['sum 2, elapsed 1']],
  ['unknown', '\0a', ['\0b']],
])('WSM-9 judges as %s the output %j against the native outputs %j', (type, task, natives) => {
  expect(compareOutputs(output(task), natives.map(output)).type).toBe(type)
})

it('WSM-9 accepts rounding and notices an error of one percent, at any magnitude', () => {
  const property = fc.property(fc.double({ min: 1e-9, max: 1e100, noNaN: true }), (x) => {
    const line = (factor: number): string => `a,${(x * factor).toExponential(12)};b`
    expect([1 + 1e-9, 1.01].map((factor) => areLinesEqual(line(1), line(factor)))).toEqual([true, false])
  })
  fc.assert(property, { seed: 1 })
})
