import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { expect, it, onTestFinished } from 'vitest'
import { DEFAULT_RUN_OPTIONS, type RunOptions } from '../src/options.ts'
import { bindTemplates, type FilledTemplate, fillFile } from '../src/parameters/file-template.ts'
import { ConditionSource } from '../src/planning/conditions.ts'
import { planJob } from '../src/planning/plan.ts'

const TABLE = 'case,mass,Run Label,file\nc1,1.5,$& {mass},a.dat\nc2,2,x,b.dat\n'

/** Plans a job, and returns the files and folders of each task. */
async function plan(files: Record<string, string>, options: Partial<RunOptions>, program = 'p.wasm') {
  const root = mkdtempSync(join(tmpdir(), 'askee-template-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const all = { 'p.wasm': '\0asm\x01\0\0\0', 't.csv': TABLE, 'a.dat': 'A', 'b.dat': 'B', ...files }
  for (const [path, text] of Object.entries(all)) {
    mkdirSync(join(root, path.endsWith('/') ? path : dirname(path)), { recursive: true })
    if (!path.endsWith('/')) writeFileSync(join(root, path), text, 'latin1')
  }
  const context = { root, emit: () => {}, usesStdio: false }
  const { invocation, definitions } = await planJob(
    program,
    [],
    { ...DEFAULT_RUN_OPTIONS, ...options },
    context,
  )
  return definitions.map((job) => {
    const input = invocation.programInput(job, job.input.read())
    const {
      files = [],
      folders = [],
      stdin,
    } = invocation.withConditions(input, new ConditionSource(invocation, 1).create())
    const texts = files.map(({ path, bytes }) => [path, Buffer.from(bytes).toString('latin1')])
    const piped = stdin?.byteLength ? [['stdin', String(stdin)]] : []
    return Object.fromEntries([...texts, ...folders.map((path) => [path, 'folder']), ...piped])
  })
}

const fillFirst = async (name: string, text: string, table = TABLE) =>
  (await plan({ [name]: text, 't.csv': table }, { params: 't.csv', template: [name] }))[0]?.[name]

it.each([
  ['m.in', 'm = {mass} \xb0C\r\n{MASS} {run_label}', 'm = 1.5 \xb0C\r\n1.5 $& {mass}'],
  ['m.json', '{"a":{"m":{mass}},"b":{},"c":"{Run Label}"}', '{"a":{"m":1.5},"b":{},"c":"$& {mass}"}'],
  [
    'm.in',
    '{mass} {{word}} {1} {2,3} \x24{HOME} \\emph{x} {a: 1}',
    '1.5 {word} {1} {2,3} \x24{HOME} \\emph{x} {a: 1}',
  ],
  ['m.xml', '<a b="{Run Label}"/>', '<a b="$&#38; {mass}"/>'],
])('CMP-27 fills %s with %j', async (name, text, filled) => {
  expect(await fillFirst(name, text)).toBe(filled)
})

it.each([
  ['m.in', '{mass}\n{mas}', TABLE, /line 2: \{mas\} is no parameter; there are \{case\}/],
  ['m.in', '\x24{mass}', TABLE, /would keep its \$/],
  ['m.in', 'mass = 1', TABLE, /has no placeholder/],
  ['m.in', '\xff\xfe{\0', TABLE, /UTF-16/],
  ['m.json', '{"a": {case}}', TABLE, /"c1" is no number in JSON/],
  ['m.nml', "name = '{n}'", "n\nfine\nO'Neil\n", /"O'Neil" has a line break or quotation mark/],
  ['m.in', '{n}', 'n,k\n"a\nb = 1",2\n', /line break|joins/],
])('CMP-27 refuses %s with %j', async (name, text, table, message) => {
  await expect(fillFirst(name, text, table)).rejects.toThrow(message)
})

it('CMP-27 any cell stays one string of JSON', () => {
  const { filled } = bindTemplates([{ path: 'a.json', source: 'a', text: '{"\\"": "<{x}>"}' }], ['x'])
  const property = fc.property(fc.string({ unit: 'binary' }), (cell) => {
    const text = Buffer.from(fillFile(filled[0] as FilledTemplate, [cell])).toString()
    expect(JSON.parse(text)).toEqual({ '"': `<${cell}>` })
  })
  fc.assert(property, { seed: 27 })
})

it('CMP-27 a filled file replaces the one in a shared folder, and brings the files that it names', async () => {
  const files = { 'm.tmpl': '{file}', 'in/m.in': 'old', 'in/table': 'T' }
  expect(await plan(files, { params: 't.csv', template: ['m.tmpl=in/m.in'], files: ['in'] })).toEqual([
    { 'in/m.in': 'a.dat', 'a.dat': 'A', 'in/table': 'T' },
    { 'in/m.in': 'b.dat', 'b.dat': 'B', 'in/table': 'T' },
  ])
})

it.each([
  { params: 't.csv', template: ['{file}=model.in'] },
  { each: ['*.dat'], template: ['{}=model.in'] },
])('CMP-27 gives each task its own file under a fixed name with %j', async (options) => {
  expect(await plan({}, options)).toEqual([{ 'model.in': 'A' }, { 'model.in': 'B' }])
})

it.each([
  [{ template: ['{mass}=model.in'] }, '"1.5" names no file'],
  [{ template: ['{fiel}=model.in'] }, 'is no parameter'],
  [{ template: ['{file}=../model.in'] }, 'inside the working folder'],
  [{ template: ['{file}=a.dat'], files: ['a.dat'] }, 'a.dat'],
])('CMP-27 refuses %j', async (options, message) => {
  await expect(plan({}, { params: 't.csv', ...options })).rejects.toThrow(message)
})

it('CMP-27 gives tasks the output folders that the job mentions, without their content', async () => {
  const settings = 'root = output/run\nsave "spectra" data/x logs'
  const folders = {
    'output/run/old.dat': '1',
    'spectra/.gitkeep': '',
    'data/x': '1',
    'results/': '',
    'logs/': '',
  }
  expect(await plan({ 'm.in': settings, ...folders }, { files: ['m.in'], absent: ['logs'] })).toEqual([
    { 'm.in': settings, 'output/run': 'folder', spectra: 'folder' },
  ])
})

it('CMP-27 sends an empty folder that the user names', async () => {
  expect(await plan({ 'output/': '' }, { files: ['output'] })).toEqual([{ output: 'folder' }])
})

it.each([
  ['study.R', 'print(1)', 'R'],
  ['study', '#!/usr/bin/env Rscript\n', 'R'],
  ['study.jl', 'println(1)', 'Julia'],
  ['study', '#!/bin/bash\n', 'shell scripts'],
])('CMP-27 names the language that cannot run %s', async (name, text, language) => {
  await expect(plan({ [name]: text }, {}, name)).rejects.toThrow(`Askee cannot run ${language}.`)
})
