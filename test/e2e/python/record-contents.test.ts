/** Plants a marker in each thing that a record must not publish, and searches all of its bytes. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { SavedRecord } from '../../../packages/record/src/index.ts'
import { type Files, unpack } from '../../../packages/record/test/support.ts'
import { compileNativeAndWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { askee } from '../../fixtures/askee.ts'
import { PythonProjectFixture, pythonTestSkipReason } from '../../fixtures/python-folder.ts'

const MARKER = 'CONFIDENTIAL'
const folder = new PythonProjectFixture()
const reason = pythonTestSkipReason()

function write(files: Record<string, string | Uint8Array>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(folder.at(path)), { recursive: true })
    writeFileSync(folder.at(path), text)
  }
}

async function run(...words: string[]): Promise<string> {
  const finished = await askee(words.toSpliced(1, 0, '--data', folder.at('requester')))
  expect(finished, finished.stderr).toMatchObject({ code: 0 })
  return finished.stdout
}

/** The marker as it is, and as it appears in base64 at each of the three offsets. */
const ENCODINGS = [MARKER, ...['', ' ', '  '].map((start) => btoa(start + MARKER).slice(4, 16))]

async function save(job: string): Promise<{ saved: SavedRecord; files: Files }> {
  const path = folder.at(`${job}.zip`)
  const saved = JSON.parse(await run('record', job, '--output', path, '--json'))
  const bytes = readFileSync(path)
  expect(ENCODINGS.filter((text) => bytes.includes(text))).toEqual([])
  const { differences } = JSON.parse((await askee(['verify', path, '--sample', '0', '--json'])).stdout)
  expect(differences).toEqual([])
  return { saved, files: await unpack([bytes]) }
}

const namesOf = ({ contents }: SavedRecord, kind: string): string[] | undefined =>
  contents
    .find((one) => one.kind === kind)
    ?.entries.map(({ name, version }) => `${name} ${version ?? ''}`.trim())

describe.skipIf(reason !== null)(`what a record publishes${reason === null ? '' : `: ${reason}`}`, () => {
  beforeAll(async () => {
    await folder.start()
    const site = (await folder.python('import site; print(site.getsitepackages()[0])')).stdout.trim()
    const installed = {
      'labdb/__init__.py': 'FACTOR = 3\n',
      'labdb/.env': `PASSWORD=${MARKER}\n`,
      'labdb-1.0.dist-info/METADATA': 'Metadata-Version: 2.1\nName: labdb\nVersion: 1.0\n',
      'labdb-1.0.dist-info/RECORD': 'labdb/__init__.py,,\nlabdb/.env,,\n',
    }
    const prefix = site.slice(site.indexOf('venv/'))
    write(Object.fromEntries(Object.entries(installed).map(([path, text]) => [`${prefix}/${path}`, text])))
  }, 600_000)
  afterAll(() => folder.stop())

  it("CMP-25 has no replaced file, old program or folder's name, and names the versions that results share", async () => {
    const [first, second] = [`mnt/${MARKER}/a.txt`, 'scratch/b.txt']
    const programs = compileNativeAndWasi('words.c')!
    programs.remove()
    const customSection = Buffer.from([0, MARKER.length + 1, MARKER.length, ...Buffer.from(MARKER)])
    const runProgram = (...inputs: string[]) =>
      run(
        ...[
          'run',
          folder.at('words.wasm'),
          '--name',
          'cohort',
          '--f',
          '0',
          '--files',
          folder.at('cohort.csv'),
        ],
        ...['--output-dir', folder.at('out'), ...inputs.flatMap((path) => ['--each', folder.at(path)])],
        ...['--', '{}'],
      )
    write({ [first]: '1', [second]: '2', 'scratch/c.txt': '3' })
    write({
      'words.wasm': Buffer.concat([programs.wasi, customSection]),
      'cohort.csv': `${MARKER}\n`.repeat(9000),
    })
    await runProgram(first, second)
    write({ 'words.wasm': programs.wasi, 'cohort.csv': 'anonymous\n'.repeat(9000) })
    await runProgram(first, second)
    const { saved, files } = await save('cohort')
    expect(saved.severalVersions).toEqual([])
    expect([...files.keys()].filter((path) => path.endsWith('.out'))).toEqual([
      'results/a.txt.out',
      'results/b.txt.out',
    ])
    expect([namesOf(saved, 'program'), namesOf(saved, 'shared')]).toEqual([['words.wasm'], ['cohort.csv']])
    expect(String(files.get('ro-crate-preview.html'))).toContain('2 GiB of memory')

    write({ 'cohort.csv': 'revised\n'.repeat(9000) })
    await runProgram(first, 'scratch/c.txt')
    const mixed = await save('cohort')
    expect(mixed.saved.warnings).toContainEqual(expect.stringContaining('2 versions of cohort.csv,'))
    expect(String(mixed.files.get('ro-crate-preview.html'))).toContain('come from 2 versions of cohort.csv.')
  }, 240_000)

  const mapOver = (items: string) =>
    folder.python(`
import askee, runpy
open("study.py", "w").write('''
import askee, helper, labdb
def scale(n):
    return helper.double(float(n)) * labdb.FACTOR
list(askee.map(scale, ${items}, name="removed", f=0, batch_size=3, compare="off", snapshot=False))
''')
open("helper.py", "w").write("def double(x): return 2 * x")
runpy.run_path("study.py", run_name="__main__")`)

  it("CMP-25 has no package's hidden file, and no removed item though its batch has delivered others", async () => {
    await mapOver(`[11, "${MARKER}", 12, 13]`)
    await mapOver('[11, 12, 13]')
    const { saved, files } = await save('removed')
    expect([namesOf(saved, 'code'), namesOf(saved, 'packages')]).toEqual([
      ['scale()', 'helper.py'],
      ['labdb 1.0'],
    ])
    expect(String(files.get('ro-crate-preview.html'))).toMatch(/Packages sent<\/dt><dd>labdb 1\.0 /)
    expect([saved.withheld, saved.lost]).toEqual([1, 0])
    expect(String(files.get('values.jsonl')).trimEnd().split('\n')).toEqual([
      '{"position":0,"item":11,"value":66.0,"unverified":true}',
      '{"position":1,"item":12,"value":72.0,"unverified":true}',
      '{"position":2,"item":13,"value":78.0}',
    ])
  }, 240_000)
})
