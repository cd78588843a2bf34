import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { listZipEntries, omitPackages } from '../src/program/python-archive.ts'

const WRITE_ARCHIVE = `import sys, zipfile
with zipfile.ZipFile(sys.argv[1], "w") as archive:
    for name in ("a/one.py", "b/one.py", "b/c/two.py", "b-1.dist-info/METADATA"): archive.writestr(name, "text")`

it('WSM-8 omitting a package zeroes its files, and leaves every other byte in its place', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-archive-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const source = join(folder, 'whole.zip')
  execFileSync('python3', ['-c', WRITE_ARCHIVE, source])
  const [, first, , next] = await listZipEntries(source)
  const expected = readFileSync(source).fill(0, first!.offset, next!.offset)
  const [copy] = await omitPackages([{ path: 'lib.zip', source, size: expected.length }], ['b'], folder)
  expect(readFileSync(copy!.source)).toEqual(expected)
  expect(readFileSync(source)).not.toEqual(expected)
})
