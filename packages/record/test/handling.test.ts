/** What systems, archivers and readers do to a record after it is published. */
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { describeVerification, type Verification, verifyRecord } from '../src/index.ts'
import { Bench, type Files, recordOf, unpack } from './support.ts'

const bench = new Bench()
afterAll(() => bench.stop())

const current = await recordOf(await bench.run(['one', 'café']))
const released = await unpack([readFileSync(join(import.meta.dirname, 'released/version-1.crate.zip'))])
const hasPython = spawnSync('python3', ['-V']).status === 0
let folderCount = 0

const CONTAINERS = {
  archive: (files: Files) => bench.pack(files),
  folder: async (files: Files) => bench.unpackTo(`folder-${folderCount++}`, files),
}
const CASES = Object.entries({ 'version 1': released, 'the current version': current }).flatMap(
  ([version, files]) =>
    Object.entries(CONTAINERS).map(([container, store]) => ({ version, files, container, store })),
)

function add(files: Files, ...paths: readonly string[]): Files {
  return new Map([...files, ...paths.map((path) => [path, Buffer.from('x')] as const)])
}

function wrap(folder: string, files: Files): Files {
  return new Map([...files].map(([path, bytes]) => [`${folder}/${path}`, bytes]))
}

const check = (path: string): Promise<Verification> => verifyRecord(path, { sample: 0 })

describe.each(CASES)('a record of $version as a $container', ({ files, store, container }) => {
  const paths = [...files.keys()]
  const result = paths.find((path) => path.endsWith('.out')) as string
  const data = paths.find((path) => path.endsWith('program.wasm')) as string

  const holdsAnyName = container === 'archive' || process.platform === 'linux'

  /** Leaves out the names that Windows forbids in a folder, and those that differ from an existing one only in case. */
  function keepStorable(names: readonly string[]): string[] {
    const isTaken = (name: string): boolean =>
      paths.some((path) => `${path}/`.toLowerCase().startsWith(`${name}/`.toLowerCase()))
    return names.filter((name) => holdsAnyName || !(/[\p{Cc}:]|\.$/u.test(name) || isTaken(name)))
  }

  it('CMP-24 names and ignores the files that do no harm', async () => {
    const added = keepStorable([
      ...['.DS_Store', '._results.csv', 'results/._a.out', 'results/desktop.ini', 'results/Thumbs.db'],
      ...['__MACOSX/results/._a.out', '.ipynb_checkpoints/results-checkpoint.csv', 'MANIFEST.TXT'],
      ...[
        'results/.ipynb_checkpoints/a-checkpoint.out',
        'results.csv:Zone.Identifier',
        `${result}:Zone.Identifier`,
      ],
      ...['.~lock.results.csv#', '~$results.csv', 'results.csv~', 'README.md', 'plot_results.py', 'Icon\r'],
      ...[
        'eigenvalues.csv',
        'заметки.csv',
        'out/results.csv',
        'out/0.out',
        'data/large.bin',
        '\x1b[2J\u202e',
      ],
    ])
    const found = await check(await store(add(files, ...added)))
    expect(found).toMatchObject({ verdict: 'verified', differences: [] })
    expect(found.unlisted.ignored.paths.toSorted()).toEqual(added.toSorted())
    const report = describeVerification(found)
    expect(report).toMatch(
      new RegExp(`Ignored ${added.length} files .*\\n(?:- .*\\n){10}- and ${added.length - 10} more$`, 's'),
    )
    if (!holdsAnyName) return
    const escaped = describeVerification(await check(await store(add(files, '\x1b[2J\n\u202e'))))
    expect(escaped).toContain(String.raw`- \u{1b}[2J\u{a}\u{202e}`)
  })

  it('CMP-24 does not pass with a file that could be taken for a result, and is not called a forgery', async () => {
    const added = keepStorable([
      ...['results/x.out', 'results/.x.out', 'results/summary.txt', 'results 2/x.out', 'r\u0435sults/x.out'],
      ...['RESULTS.csv', 'results-2.csv', 'Copy of results.tsv', 'results.csv.', 'results.csv::$DATA'],
      ...['values (1).jsonl', 'ro-crate-preview (1).html', 'index/0002.jsonl', 'Index'],
      ...[result.replace('.out', '.OUT'), data.replace('program', 'Program')],
    ])
    // The order decides which of two namesakes is listed first.
    for (const all of [add(files, ...added), new Map([...add(files, ...added)].reverse())]) {
      const found = await check(await store(all))
      expect(found).toMatchObject({ verdict: 'different', differenceCount: added.length })
      expect(found.unlisted.misleading.paths.toSorted()).toEqual(added.toSorted())
      expect(describeVerification(found)).toMatch(/\nUNSIGNED FILES: .*\n- /)
      expect(describeVerification(found)).not.toMatch(/verified/i)
    }
  })

  it('CMP-24 is NOT VERIFIED if a part is changed or missing, whatever else was added', async () => {
    const more = add(files, '.DS_Store', 'results/x.out')
    const without = new Map([...more].filter(([path]) => path !== result))
    for (const changed of [add(more, result), without])
      expect(describeVerification(await check(await store(changed)))).toContain('NOT VERIFIED')
  })

  it('CMP-24 is found in wrapping folders, and the files beside those are judged too', async () => {
    const beside = ['__MACOSX/download/job/._results.csv', 'MANIFEST.TXT', 'download/.DS_Store']
    const wrapped = add(wrap('download/job', files), ...beside)
    const found = await check(await store(wrapped))
    expect(found).toMatchObject({
      verdict: 'verified',
      folder: 'download/job/',
      unlisted: { ignored: { count: 3 } },
    })
    expect(describeVerification(found)).toContain('In folder: download/job/')
    expect(await check(await store(add(wrapped, 'results.csv', 'download/job/results/x.out')))).toMatchObject(
      {
        verdict: 'different',
        unlisted: { misleading: { count: 2 } },
      },
    )
  })

  it('CMP-24 is named if it lies beside other folders or in an inner archive', async () => {
    const step = container === 'archive' ? 'Unpack this archive, and name' : 'Name'
    await expect(check(await store(add(wrap('job', files), 'results/x.out')))).rejects.toThrow(
      `it holds "job". ${step} that instead`,
    )
    const outer = add(new Map(), 'deposit/job.crate.zip', 'MANIFEST.TXT', 'deposit/._job.crate.zip')
    await expect(check(await store(outer))).rejects.toMatchObject({
      code: 'record/invalid',
      message: expect.stringContaining(`it holds "deposit/job.crate.zip". ${step} that instead`),
    })
  })
})

describe.each(Object.values(CONTAINERS))('a result with an accent in its name', (store) => {
  const [composed, decomposed] = ['results/café.out', 'results/café.out'.normalize('NFD')]

  it('CMP-24 may be renamed to the Unicode form of macOS, but not exist in both', async () => {
    const renamed = new Map([...current].map(([path, bytes]) => [path.normalize('NFD'), bytes]))
    expect(current.has(composed)).toBe(true)
    expect(await check(await store(renamed))).toMatchObject({ verdict: 'verified' })
    expect((await check(await store(add(current, decomposed)))).unlisted.misleading.paths).toEqual([
      decomposed,
    ])
  })
})

it('CMP-24 a link is never followed: it is ignored, or refused in place of a listed file', async () => {
  const folder = await CONTAINERS.folder(current)
  symlinkSync(bench.folder, join(folder, 'link'), 'junction')
  expect(await check(folder)).toMatchObject({
    verdict: 'verified',
    unlisted: { ignored: { paths: ['link'] } },
  })
  rmSync(join(folder, 'results.csv'))
  symlinkSync(join(await CONTAINERS.folder(current), 'results.csv'), join(folder, 'results.csv'))
  await expect(check(folder)).rejects.toMatchObject({ code: 'record/invalid' })
})

it('CMP-24 an archive is refused if it has a listed file twice', async () => {
  const twice = await bench.pack([['results/one.out', Buffer.from('x')], ...current])
  await expect(check(twice)).rejects.toThrow('occurs twice')
})

it.skipIf(!hasPython)("CMP-24 compression matters only for the record's own files", async () => {
  const compress = (archive: string, name: string): string => {
    const script = `import sys, zipfile
with zipfile.ZipFile(sys.argv[1], "a", zipfile.ZIP_DEFLATED) as archive: archive.writestr(sys.argv[2], "x" * 99)`
    expect(spawnSync('python3', ['-c', script, archive, name]).status).toBe(0)
    return archive
  }
  const empty = (): Promise<string> => bench.pack([])
  expect((await check(compress(await bench.pack(current), 'README.md'))).verdict).toBe('verified')
  await expect(check(compress(await empty(), 'job.zip'))).rejects.toThrow('it holds "job.zip"')
  await expect(check(compress(await empty(), 'job/record.json'))).rejects.toThrow(
    'unpack it and verify the folder "job"',
  )
})

it('CMP-24 the verdict without a replay does not read like one with it', async () => {
  const verdictOf = async (files: Files, sample: number): Promise<string | undefined> => {
    const found = await verifyRecord(await bench.pack(files), { sample }, { executor: bench.executor })
    return `${found.verdict}, ${describeVerification(found).split('\n')[3]}`
  }
  expect(await verdictOf(current, 1)).toBe('verified, Verified: nothing differs.')
  expect(await verdictOf(current, 0)).toMatch(/^verified, NOT REPLAYED: /)
  const withoutInputs = await recordOf(await bench.run(['one']), { maxInputBytes: 1 })
  expect(await verdictOf(withoutInputs, 1)).toMatch(/^incomplete, INCOMPLETE: .* none of its results/)
})
