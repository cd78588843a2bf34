/**
 * `npx node test/bench/python-library.ts [--write]`: prints how much of Python's library a new volunteer downloads for some
 * scripts. `--write` also puts the table into the documentation.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { zstdCompressSync } from 'node:zlib'
import { MIB } from '@askee/core/units'
import { DEFAULT_RUN_OPTIONS, planJob } from '@askee/jobs'
import type { SharedImageReader } from '@askee/sandbox'
import { describeSetup, formatMarkdownTable, writeUserTable } from './documentation.ts'

/** Compresses each chunk as the block protocol does. */
async function compressedSize(image: SharedImageReader | undefined): Promise<string> {
  let bytes = 0
  for (let at = 0; image !== undefined && at < image.size; at += MIB)
    bytes += zstdCompressSync(await image.read(at, MIB)).byteLength
  return `${(bytes / 1e6).toFixed(1)} MB`
}

const table = [['the script imports', 'download']]
const root = mkdtempSync(join(tmpdir(), 'askee-library-'))
try {
  for (const name of ['json', 'numpy', 'pandas', 'sklearn', 'pickle']) {
    writeFileSync(join(root, 'script.py'), `import ${name}`)
    const job = await planJob('script.py', [], DEFAULT_RUN_OPTIONS, {
      root,
      emit: () => {},
      usesStdio: false,
    })
    const sent = (await job.trimShared?.()) ?? job.shared
    table.push([`\`${name}\``, await compressedSize(sent)])
  }
} finally {
  rmSync(root, { recursive: true })
}
console.log(formatMarkdownTable(table))
if (process.argv.includes('--write')) writeUserTable('python-library', table, describeSetup())
