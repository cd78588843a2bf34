import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, expect, it } from 'vitest'
import type { Emit } from '../src/events.ts'
import { parseSweep } from '../src/parameters/sweep.ts'
import { parseTable } from '../src/parameters/table.ts'
import { fillTemplate, parseTemplate } from '../src/parameters/template.ts'
import { generateJobs, type JobOptions } from '../src/planning/combinations.ts'

const root = mkdtempSync(join(tmpdir(), 'askee-table-'))
afterAll(() => rmSync(root, { recursive: true }))

/** Returns each task's argument, and the warnings. */
async function plan(table: string | Uint8Array, word: string, options: Partial<JobOptions> = {}) {
  const params = join(root, 't.csv')
  writeFileSync(params, table)
  const warnings: string[] = []
  const emit: Emit = (event) => void (event.type === 'warning' && warnings.push(event.message))
  const context = { emit, root, usesStdio: false }
  const { jobs, parameters } = await generateJobs({ params, placeholder: '{}', ...options }, [word], context)
  const template = parseTemplate(word, '{}', parameters)
  const tasks = jobs.map(({ cells, number }) =>
    fillTemplate(template, { input: '', number, parameters: cells.map(({ text }) => text) }),
  )
  return { tasks, warnings: warnings.join('\n') }
}

it('CMP-11 refuses a column name with a typo, whatever characters the name has', async () => {
  const names = fc.string({ unit: fc.constantFrom(...'aé温1$"(%,;=°'), minLength: 3 })
  const property = fc.property(names, fc.nat(), fc.nat(1), (name, position, removed) => {
    const typo = [...name].toSpliced(position % name.length, removed, 'z').join('')
    expect(() => parseTemplate(`{${typo}}`, '{}', [name])).toThrow('is no parameter')
  })
  await fc.assert(property, { seed: 1 })
})

it.each([
  ['{Site Title}', true],
  ['{price in $}', true],
  ['{7}', true],
  ['{"a": 1}', false],
  ['a{2,3}', false],
  ['{{Site Title}}', false],
])('CMP-11 passes %s as text, with a warning: %s', async (text, isWarned) => {
  const { warnings } = await plan('id,cost ($)\na,1\n', `{id} ${text}`)
  expect(warnings.includes('is no parameter')).toBe(isWarned)
})

it.each([
  ['unit,n,unit\nkg,1,m\nkg,2,m\n', '{n}', ''],
  ['n,n\n5,1\n6,2\n', '{2}', ''],
  ['id,2019,2020\na,5,1\nb,6,2\n', '{2020}', ''],
  ['n,note\n1,#N/A\n2,"1,250.5"\n', '{n}', ''],
  ['id,n,note\na,1,dry\nb,2\n', '{n}', 'line 3: the row has no cell for column note'],
])('CMP-11 runs %j with %s despite its other columns', async (table, word, warning) => {
  expect(await plan(table, word)).toEqual({ tasks: ['1', '2'], warnings: expect.stringContaining(warning) })
})

it.each([
  ['rna,n\nmessenger,1\ntotal,2\n', '{n}', '1 2', /line 3: the row looks like a total/],
  ['note,n\nx,1\ny,2\n,3\n', '{n}', '1 2 3', /line 4: the row looks like a total/],
  ['how,n\nmin,1\nmax,3\nmean,2\n', '{how}', 'min max mean', /line 4: the row looks like a total/],
  ['id,dose\nA,(none)\nB,5\n', '{1}', 'A B', /line 2: the row looks like the units/],
  ['id,n\nA,1\nRio de Janeiro,\n', '{id}', 'A Rio de Janeiro', /line 3: the row looks like a note/],
  ['id,n\nA,1\n---,---\n', '{#}', '1 2', /line 3: the row looks like a separator/],
  ['id,rna\nA,messenger\nB,total\n', '{rna}', 'messenger total', /^$/],
])('CMP-11 at most warns about the unused columns of %j with %s', async (table, word, expected, warning) => {
  const { tasks, warnings } = await plan(table, word)
  expect([tasks.join(' '), warnings]).toEqual([expected, expect.stringMatching(warning)])
})

it.each([
  ['a,a\n1,2\n', '{a}', {}, '{a} is ambiguous. Rename a column, or write {1} or {2}'],
  ['a,b\n1,2\n', '{b}', { sweep: parseSweep('b=1,2') }, '{b} is ambiguous'],
  ['a,b\n1,2\n\n3\n', '{b}', {}, 'line 4: the row has no cell for column b'],
  ['a,1\nb,2\n', '{2}', {}, '--no-header'],
  ['a,1\nb,2\n', '{1}', {}, '--no-header'],
  ['S1,NA\nS2,2\n', '{1}', {}, '--no-header'],
  ['S1,nan\nS2,2\n', '{1}', {}, '--no-header'],
  ['S1,,x,y\nS2,2,x,y\n', '{1}', {}, '--no-header'],
  ['S1,<0.5\nS2,2\n', '{1}', {}, '--no-header'],
  ['id,n\nA,1\n#2,2\n', '{n}', {}, 'line 3: the row starts with #'],
  ['id,n\nA,1\n# B,2\n', '{n}', {}, 'line 3: the row starts with #'],
  ['id\nA\n# a comment\n#2\n', '{id}', {}, 'line 4: the row starts with #'],
  ['a,b;c\nd,e;f\n', '{1}', { header: false }, 'its separator could be , or ;'],
  ['id,n\nA,1\nB,2\nTotal,3\n', '{id}', {}, 'line 4: the row looks like a total'],
  ['id,n\nA,1\nB,2\n,3\n', '{id}{n}', {}, 'line 4: the row looks like a total'],
  ['id;n\nA;1\nB;2\nMean;1,5\n', '{id}{n}', {}, 'line 4: the row looks like a total'],
  ['id,n\nA,mg\nB,2\nTotal,2\n', '{id}', {}, 'line 4: the row looks like a total'],
  ['id,n\n,mg\nA,1\n', '{n}', {}, 'line 2: the row looks like the units'],
  ['id,n\nA,1\nSource: lab book,\n', '{id}{n}', {}, 'line 3: the row looks like a note'],
  ['id,n\nA,1\nN,ID\n2,B\n', '{n}', {}, 'line 3: the row looks like the header'],
  ['|id|n|\n|---|---|\n|A|1|\n', '{n}', {}, 'line 2: the row looks like a separator'],
  ['a,1\nb,2,5\n', '{2}', { header: false }, 'line 2: the row has 3 cells'],
])('CMP-11 refuses %j with %s', async (table, word, options, message) => {
  await expect(plan(table, word, options)).rejects.toThrow(message)
})

it.each([
  'ä,,3\nb,,1\nä,,3',
  '\ufeff# May\r\n\r\nä;;3\r\n;;\r\nb;;1\r\nä;;3\r\n',
  Buffer.from('\ufeffä\t\t3\nb\t\t1\nä\t\t3\n', 'utf16le'),
])('CMP-9 makes a task of every row of a table without a header, variant %#', async (table) => {
  expect((await plan(table, '{1}-{3}', { header: false })).tasks).toEqual(['ä-3', 'b-1', 'ä-3'])
})

it.each([
  ['t.tsv', '64,32,16\trelu\n8,4,2\ttanh\n', ['64,32,16', '8,4,2']],
  ['t.TSV', '64,32,16\n8,4,2\n', ['64,32,16', '8,4,2']],
  ['t.txt', '1,5\tS1\n2,5\tS2\n', ['1,5', '2,5']],
  ['t.csv', '1,5;S1\n2,5;S2\n', ['1,5', '2,5']],
  ['t.csv', 'sep=,\na,b;c\nd,e;f\n', ['a', 'd']],
])('WSM-12 splits %s without a header at its separator: %j', (name, table, cells) => {
  const { rows } = parseTable(Buffer.from(table), name, [], () => {}, { header: false })
  expect(rows.map((row) => row.cells[0])).toEqual(cells)
})
