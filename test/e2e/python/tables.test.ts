/** Tables that Askee writes, as a real pandas receives them through `askee.read_table`. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import { formatResultsTable } from '../../../packages/jobs/src/results/table.ts'
import { installScientificPython } from '../../fixtures/scientific-python.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-tables-'))
afterAll(() => rmSync(folder, { recursive: true }))

function format(names: readonly string[], rows: readonly (readonly string[])[]): Buffer {
  const tasks = rows.map((cells) => ({
    input: null,
    cells,
    name: 'a',
    entry: { failure: null },
  }))
  return formatResultsTable(names, tasks, undefined)
}

/** Evaluates a Python expression for each file, whose DataFrame is `table`. A refusal gives its message. */
function read(files: readonly Buffer[], expression: string): unknown[] {
  for (const [at, content] of files.entries()) writeFileSync(join(folder, `${at}.csv`), content)
  const code = `import askee, json
def read(path):
    try:
        table = askee.read_table(path)
    except askee.AskeeError as error:
        return str(error)
    return ${expression}
print(json.dumps([read(f"{at}.csv") for at in range(${files.length})]))`
  const env = { PYTHONPATH: join(import.meta.dirname, '../../../packages/python/src') }
  const python = join(installScientificPython(), 'python3')
  return JSON.parse(String(execFileSync(python, ['-B', '-c', code], { cwd: folder, env })))
}

it('CMP-9 pandas gets every name and text of a table', async () => {
  const pieces = [...'\'"=+-@;,|#\t\r\n x1./é＝\ufeff', 'inf', 'NA', 'None', '007', '=1+1']
  const cell = fc.string({ unit: fc.constantFrom(...pieces), maxLength: 5 })
  const names = fc.uniqueArray(cell, { minLength: 2, maxLength: 2 })
  const rows = fc.array(fc.tuple(cell, cell), { maxLength: 5 })
  // The first row makes each column text.
  const tables = (await fc.sample(fc.tuple(names, rows), { numRuns: 300 })).map(([header, body]) => [
    header,
    ['x', 'x'],
    ...body,
  ])
  const files = tables.map(([header = [], ...body]) => format(header, body))
  expect(read(files, '[list(table.columns[:2]), *table.iloc[:, :2].values.tolist()]')).toEqual(tables)
})

it('CMP-9 pandas gets numbers as numbers, unless that would change them', () => {
  const columns: [cells: string[], values: string][] = [
    [['1', '-20'], '[1, -20]'],
    [['9007199254740993', ''], '[9007199254740993, <NA>]'],
    [['0.1', '-5.', '-inf', '-nan', '1e-320', '2', ''], '[0.1, -5.0, -inf, nan, 1e-320, 2.0, nan]'],
    [['0.30000000000000004'], '[0.30000000000000004]'],
    [['007', '8'], "['007', '8']"],
    [['NA', ''], "['NA', '']"],
    [['99999999999999999999'], "['99999999999999999999']"],
    [['9007199254740993', '0.5'], "['9007199254740993', '0.5']"],
  ]
  const files = columns.map(([cells]) =>
    format(
      ['n'],
      cells.map((cell) => [cell]),
    ),
  )
  expect(read(files, 'repr(table["n"].tolist())')).toEqual(columns.map(([, values]) => values))
})

it('CMP-9 askee.read_table refuses a file that is not such a table', () => {
  const files = ['', 'n;status\n1;ok\n', 'n,status\n1,ok,2\n'].map((text) => Buffer.from(text))
  for (const answer of read([...files, Buffer.from('n,status\né,ok\n', 'latin1')], 'None'))
    expect(answer).toMatch(/^\d\.csv is not a table that Askee wrote: /)
})
