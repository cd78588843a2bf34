import { expect, it } from 'vitest'
import { arrangeTasks } from '../src/results/rows.ts'
import { formatAnswer, formatResultsTable } from '../src/results/table.ts'

it.each([
  ['-12.5', '-12.5'],
  ['low,high 35,61', '"low,high 35,61"'],
  ['=HYPERLINK("x")', `"'=HYPERLINK(""x"")"`],
  ['@SUM(A1)', "'@SUM(A1)"],
])('DIS-6 writes the answer %s so that a spreadsheet evaluates nothing', (answer, cell) => {
  const row = { input: null, cells: [], name: 'a', entry: { failure: null }, answer }
  expect(String(formatResultsTable([], [row], undefined))).toBe(
    `status,exit_code,cpu_seconds,output,error,answer\nok,0,,a.out,,${cell}\n`,
  )
})

it.each([
  [' 12\t7 \r\n', '12\t7'],
  ['x'.repeat(1000), 'x'.repeat(1000)],
  ['x'.repeat(1001), undefined],
  ['one\ntwo\n', undefined],
  ['\u001b[2J', undefined],
  ['\n', undefined],
])('CMP-26 an answer is a whole line, or absent: %#', (stdout, answer) => {
  expect(formatAnswer(Buffer.from(stdout))).toBe(answer)
})

it('CMP-26 a corrected task keeps its place in the table, and a new parameter gets a column', () => {
  const row = (position: number, ...cells: string[]) => ({ position, input: null, cells })
  const first = {
    names: new Map([
      [0, 'a'],
      [2, 'c'],
    ]),
    rows: { parameters: ['n'], rows: [row(1, '1'), row(2, '2'), row(3, '3')] },
  }
  const second = { names: new Map([[0, 'b']]), rows: { parameters: ['m', 'n'], rows: [row(2, 'x', '20')] } }
  const { parameters, tasks } = arrangeTasks([first, second])
  expect([parameters, ...tasks.map(({ name, cells }) => [name, ...cells])]).toEqual([
    ['m', 'n'],
    ['a', '', '1'],
    ['b', 'x', '20'],
    ['c', '', '3'],
  ])
})
