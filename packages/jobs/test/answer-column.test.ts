import { expect, it } from 'vitest'
import { formatResultsTable } from '../src/results/table.ts'

it.each([
  ['-12.5', '-12.5'],
  ['low,high 35,61', '"low,high 35,61"'],
  ['=HYPERLINK("x")', `"'=HYPERLINK(""x"")"`],
  ['@SUM(A1)', "'@SUM(A1)"],
])('DIS-6 writes the answer %s so that a spreadsheet evaluates nothing', (answer, cell) => {
  const row = { job: { input: { path: null }, cells: [] }, name: 'a', entry: { failure: null }, answer }
  expect(String(formatResultsTable([], [row], undefined, '.'))).toBe(
    `status,exit_code,cpu_seconds,output,error,answer\nok,0,,a.out,,${cell}\n`,
  )
})
