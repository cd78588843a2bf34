import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inflateRawSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { listZipEntries, omitPackages } from '../../src/python/archive.ts'

const hasPython = spawnSync('python3', ['-V']).status === 0
const WRITE_ARCHIVE = `import sys, zipfile
with zipfile.ZipFile(sys.argv[1], "w") as archive:
    for name in ("a/one.pyc", "b/tiny.pyc", "b/c/two.pyc", "b/data.csv", "b-1.dist-info/METADATA"):
        archive.writestr(name, "text" * (1 if "tiny" in name else 200))`

it.runIf(hasPython)(
  'WSM-8 omitting a package stubs its modules, zeroes its data, and leaves every other byte in its place',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-archive-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const source = join(folder, 'whole.zip')
    execFileSync('python3', ['-c', WRITE_ARCHIVE, source])
    const [, , module = 0, data, next] = (await listZipEntries(source)).map(({ offset }) => offset)
    const trimmed = await omitPackages(source, ['b'])
    expect(inflateRawSync(trimmed.subarray(module + 30, data)).toString()).toContain('was not sent')
    expect(trimmed.fill(0, module, data)).toEqual(readFileSync(source).fill(0, module, next))
  },
)
