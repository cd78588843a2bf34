import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'csv-parse/sync'
import * as fc from 'fast-check'
import { expect, it, onTestFinished } from 'vitest'
import { parseTable } from '../src/parameters/table.ts'
import { formatResultsTable, writeTable } from '../src/results/table.ts'
import { emit } from './context.ts'

const PIECES = [...'\'"=+-@;,|#\t\r\n x1./é＝\ufeff', 'inf', 'status', 'sep=', '=1+1']
const cell = fc.string({ unit: fc.constantFrom(...PIECES), maxLength: 5 })
const tables = fc
  .uniqueArray(cell, { minLength: 1, maxLength: 3 })
  .chain((names) =>
    fc.tuple(
      fc.constant(names),
      fc.array(fc.array(cell, { minLength: names.length, maxLength: names.length }), { minLength: 1 }),
    ),
  )

function write(names: readonly string[], rows: readonly (readonly string[])[]): Buffer {
  const tasks = rows.map((cells) => ({
    input: null,
    cells,
    name: 'a',
    entry: { failure: null },
  }))
  return formatResultsTable(names, tasks, undefined)
}

/** Returns the first `width` cells of the header and of each row. */
function read(content: Buffer | string, width: number): (readonly string[])[] {
  const { columns, rows } = parseTable(Buffer.from(content), 't.csv', [], emit)
  return [columns, ...rows.map(({ cells }) => cells)].map((cells) => cells.slice(0, width))
}

it('CMP-9 reads back every name and value of a table that it wrote', async () => {
  const property = fc.property(tables, ([names, rows]) => {
    expect(read(write(names, rows), names.length)).toEqual([names, ...rows])
  })
  await fc.assert(property, { numRuns: 500 })
})

it('DIS-6 writes no formula, at whichever separator a spreadsheet splits the table', async () => {
  const isFormula = (text: string): boolean => /^ *(?:[=@＝]|[-+][^;,"]*x)/.test(text)
  const property = fc.property(tables, ([names, rows]) => {
    const text = String(
      write(
        ['n', ...names],
        rows.map((cells) => ['1', ...cells]),
      ),
    )
    // Quotes count only at the start of a cell, so other separators also split quoted cells.
    const pieces = [/[;\r\n]/, /[\t\r\n]/].flatMap((separator) => text.split(separator))
    const unquoted = pieces.map((piece) => piece.replace(/^"+/, ''))
    expect([...parse(text, { bom: true }).flat(), ...unquoted].filter(isFormula)).toEqual([])
  })
  await fc.assert(property, { numRuns: 500 })
})

it.each(['-/-', '+/-', '-', '-inf', '+Infinity', '-nan', '-5.', '-.5e-3', '-1,5', '1;-2', "'tis", 'a-b'])(
  'CMP-9 gives other readers the value %s unchanged',
  (value) => {
    expect(parse(write(['n'], [[value]]))[1]?.[0]).toBe(value)
  },
)

it.each([
  ['an earlier run', "n,status,exit_code,cpu_seconds,output,error\n'-/-,ok,0,,a.out,\n", ['-/-']],
  ['a spreadsheet', "n;status;exit_code;cpu_seconds;output;error;note\r\n'-O2;ok;0;;a.out;;x\r\n", ['-O2']],
  ['a function', "item,status,value,output,error\n'-x,ok,1,0.out,\n", ['-x']],
  ['a record', "\ufefftask,status,exit_code,output_start,verified_by\n'=a,ok,0,,\n", ['=a']],
  ['an editor', 'n,status,exit_code,cpu_seconds,output,error\n# the best\nb,ok,0,,,\n', ['b']],
  ['a user', "n,status\n'-O2,ok\n'tis,ok\n", ["'-O2", "'tis"]],
])('CMP-9 reads the values that were meant from a table of %s', (_, content, values) => {
  expect(read(content, 1).slice(1).flat()).toEqual(values)
})

it.each([
  ['-O2', [expect.stringContaining('text such as -O2 has an apostrophe')]],
  ['-2', []],
])('CMP-9 reports an apostrophe only if the table has one: %s', (value, messages) => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-table-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const notices: unknown[] = []
  writeTable(folder, [['n'], [value], [value]], (event) => notices.push('message' in event && event.message))
  expect(notices).toEqual(messages)
})
