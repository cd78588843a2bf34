/**
 * `assemble-release.ts FOLDER [--tag TAG]`: turns a folder of installers into a release. It adds the Python wheel, the manifest
 * and the digests, and prints the release notes in Markdown.
 * - `--tag`: fails unless the tag names this version, and the folder has the app for every system and the npm package.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { buildWheel } from '../wheel.ts'
import { ASKEE_PACKAGE_VERSION as VERSION } from './build.ts'
import { writeReleaseManifest } from './release-manifest.ts'

/** An installer that was built without Electron has another name, and so cannot be published by mistake. */
const REQUIRED_FILES = [
  `Askee-${VERSION}-x64-setup.exe`,
  `Askee-${VERSION}-arm64.dmg`,
  `askee_${VERSION}_amd64.deb`,
  `askee-desktop_${VERSION}_amd64.deb`,
  `askee-${VERSION}.tgz`,
]

try {
  await main()
} catch (error) {
  process.stderr.write(`No release was assembled: ${error instanceof Error ? error.message : error}\n`)
  process.exitCode = 1
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ allowPositionals: true, options: { tag: { type: 'string' } } })
  const [folder] = positionals
  if (folder === undefined) throw new Error('name the folder with the installers')
  if (values.tag !== undefined) {
    if (values.tag !== `v${VERSION}`) throw new Error(`expected the tag v${VERSION}, received ${values.tag}`)
    const missing = REQUIRED_FILES.filter((name) => !existsSync(join(folder, name)))
    if (missing.length > 0) throw new Error(`${folder} lacks ${missing.join(', ')}`)
  }
  const [wheelName, wheel] = await buildWheel()
  writeFileSync(join(folder, wheelName), wheel)
  const rows = (await writeReleaseManifest(folder)).map(
    ({ name, system, processor, signature, sha256 }) =>
      `| ${name} | ${system} | ${processor} | ${signature} | \`${sha256}\` |`,
  )
  const lines = [
    "To offer these installers on your project's page, give this release's address to `askee serve --release`.",
    '',
    '| file | system | processor | signature | SHA-256 |',
    '| --- | --- | --- | --- | --- |',
    ...rows,
  ]
  process.stdout.write(`${lines.join('\n')}\n`)
}
