import { utf8 } from '@askee/core'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { compareOutputs, judgeLines } from '../src/comparison/difference.ts'

const output = (text: string) => ({ stdout: utf8(text), stderr: utf8(''), files: [], exitCode: 0 })

const TODAY = new Date().toLocaleDateString('sv')

it.each([
  ['same', 'x 0.30000000000000004\r\n', ['x  0.3\n']],
  ['same', '0.606455E+00 0.1E-03', ['0.606455D+00 0.1D-03']],
  ['different', '0.606455E+00', ['0.606455D+01']],
  ['same', '1.2345 -nan -0.0 2.2e-16', ['1.2346 nan 0.0 0']],
  [
    'same',
    '7\n# CPU time: 0.00u\nSat Jan  1 00:00:00 2000',
    [`7\n# CPU time: 0.31u\n${new Date().toDateString().replace(/\d{4}/, '10:00:00 $&')}`],
  ],
  ['different', '2020-05-04 10:00', ['2020-05-04 11:00']],
  ['different', '10000000001', ['10000000002']],
  ['different', '0.1', ['0.2']],
  ['different', 'p=1e-50', ['p=1e-30']],
  ['different', '0', ['6.626e-34']],
  ['different', '1.610e-19', ['1.602e-19']],
  ['same', '2.220446e-16 -3.1e-17', ['4.440892e-16 1.2e-16']],
  ['different', '8.854e-12', ['8.860e-12']],
  ['different', '0', ['8.470329472543003e-22']],
  ['different', '1e-21', ['2.22e-16']],
  ['unknown', '9.1e-13', ['-9.1e-13']],
  ['unknown', 'h=4.1357e-15', ['h=6.5821e-16']],
  ['different', 'time 3.5', ['time 9.5']],
  ['different', '', ['1\n2\n3\n4', '5\n6\n7\n8']],
  ['different', 'hit\nhit', ['hit']],
  ['different', '0.5\nsum 1', ['0.7\nsum 2', '0.9\nsum 2']],
  ['unknown', 'pi\n3.2', ['pi\n3.1', 'pi\n3.0']],
  ['different', 'sum 1, elapsed 0', ['sum 2, elapsed 1']],
  ['same', 'sum 1, elapsed 0', ['sum 1, elapsed 1']],
  ['same', '{"n": 4, "wall_time": 1e-06}', ['{"n": 4, "wall_time": 0.25}']],
  ['same', 'Elapsed time (s):   0.000', ['Elapsed time (s):  12.250']],
  [
    'same',
    'CPU time: 0.00u 0.00s 00:00:00.00 Elapsed: 00:00:00.00',
    ['CPU time: 1.31u 0.02s 00:00:01.33 Elapsed: 00:00:01.40'],
  ],
  ['different', 'ok\ntook 12 steps', ['ok\ntook 13 steps']],
  ['different', 'ok\ntook 1.5 grams', ['ok\ntook 1.7 grams']],
  ['same', 'ok\ntook 0.00', ['ok\ntook 0.12']],
  ['same', 'ok\n0.0 seconds elapsed', ['ok\n1.2 seconds elapsed']],
  ['different', 'max 17 min 3 elapsed 0.00 s', ['max 99 min 3 elapsed 0.52 s']],
  ['different', 'half-life 35.2 s elapsed 0.00 s', ['half-life 99.9 s elapsed 0.41 s']],
  ['different', 'elapsed 0.00 s, half-life 35.2 s', ['elapsed 0.41 s, half-life 99.9 s']],
  ['different', 'hit chr7:55 cpu time 0.0', ['hit chr9:12 cpu time 0.4']],
  ['different', 'ok\nelapsed: 365 days', ['ok\nelapsed: 366 days']],
  ['different', 'ok\nwind 3.5 m/sec', ['ok\nwind 9.5 m/sec', 'ok\nwind 9.5 m/sec']],
  ['same', '# Mc/sec: inf', ['# Mc/sec: 812.1', '# Mc/sec: 790.4']],
  ['different', '5 hits, 0 reads/s', ['6 hits, 81 reads/s', '6 hits, 79 reads/s']],
  ['same', '2000-01-01T00:00:00Z loss 0.5', [`${TODAY}T10:11:12Z loss 0.5`]],
  ['different', 'ok\n2000-01-01 00:00:00 loss 0.5', [`ok\n${TODAY} 10:11:12 loss 0.7`]],
  ['different', '2000-01-01 00:00:00,17', [`${TODAY} 10:11:12,18`]],
  ['same', '\0a', ['\0a']],
  ['different', '\0a', ['\0b']],
  ['unknown', '\0a', ['\0b', '\0c']],
  ['unknown', 'Software\0Matplotlib 3.11', ['Software\0Matplotlib 3.9']],
  ['different', '\0', ['Software\0Matplotlib 3.9']],
  ['different', '\0', ['\0b', '\0c']],
])('WSM-9 judges as %s the output %j against the native outputs %j', (type, task, natives) => {
  expect(compareOutputs(output(task), natives.map(output)).type).toBe(type)
})

it('WSM-9 accepts rounding and notices an error of one percent, at any magnitude', async () => {
  const property = fc.property(fc.double({ min: 1e-9, max: 1e100, noNaN: true }), (x) => {
    const line = (factor: number): string => `a,${(x * factor).toExponential(12)};b`
    expect([1 + 1e-9, 1.01].map((factor) => judgeLines(line(1), line(factor)))).toEqual(['same', 'different'])
  })
  await fc.assert(property, { seed: 1 })
})

it.each([
  ['unknown', Float64Array.of(0, 0.3), Float64Array.of(0, 0.1 + 0.2)],
  ['different', Float64Array.of(0, 0.3), Float64Array.of(0, 0.31)],
  ['different', Int32Array.of(1, 5_000_000), Int32Array.of(2, 5_000_000)],
])('WSM-9 judges as %s the binary numbers %s against %s', (type, task, native) => {
  const binary = ({ buffer }: ArrayBufferView) => ({ ...output(''), stdout: new Uint8Array(buffer) })
  expect(compareOutputs(binary(task), [binary(native)]).type).toBe(type)
})
