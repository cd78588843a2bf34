/**
 * Builds the `askee` package as a tarball for `npm install -g`, and prints the tarball's path. The first argument sets that
 * path; the default is a file in `dist`.
 *
 * npm cannot select files within a tarball, so the package has SQLite for every platform. With `--platform linux-x64`, it has only
 * that platform's, and npm refuses to install it on another.
 *
 * `ASKEE_RELEASE_ROOT` names the root of trust for updates (docs/operators/updates.md). If the variable is not set, `askee
 * update` asks the user for a root of trust.
 */
import { cpSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { parseArgs } from 'node:util'
import { renameWithRetrySync } from '@askee/core'
import { create } from 'tar'
import { ROOT, SQLITE_PACKAGE } from './bundling.ts'
import { buildsForWindows, buildWindowsCommand } from './installer/native.ts'
import { relinkPage, TOP_PAGES } from './packed-pages.ts'
import { compressSqliteSource, keepSqliteFor, SQLITE_PLATFORMS } from './sqlite.ts'
import { createShrinkwrap, PLATFORM_DEPENDENCIES } from './third-party.ts'

const { values, positionals } = parseArgs({
  options: { platform: { type: 'string' } },
  allowPositionals: true,
})
if (values.platform !== undefined && !SQLITE_PLATFORMS.includes(values.platform))
  throw new Error(`--platform: expected one of ${SQLITE_PLATFORMS.join(', ')}, received ${values.platform}`)
const { STAGING_FOLDER } = await import('./package.ts')

const FOLDER = join(STAGING_FOLDER, 'package')
const sqlite = join(FOLDER, 'lib/node_modules', SQLITE_PACKAGE)
compressSqliteSource(sqlite)
const restriction = values.platform && keepSqliteFor(sqlite, values.platform)
const { version, license, type, engines } = manifestOf('.')
const published = {
  name: 'askee',
  version,
  description: manifestOf('apps/cli').description,
  license,
  type,
  bin: { askee: 'lib/apps/cli/bin/askee.js' },
  // Files stay importable, as they were without `exports`.
  exports: { '.': './lib/apps/cli/bin/api.js', './*': './*' },
  engines,
  ...restriction,
  optionalDependencies: PLATFORM_DEPENDENCIES,
}
writeFileSync(join(FOLDER, 'package.json'), `${JSON.stringify(published, null, 2)}\n`)
// npm 12 reads only the first file. Released updaters compare the second.
for (const file of ['package-lock.json', 'npm-shrinkwrap.json'])
  writeFileSync(join(FOLDER, file), `${JSON.stringify(createShrinkwrap(published), null, 2)}\n`)
if (values.platform?.startsWith('win32-') ?? buildsForWindows()) {
  const script = `node_modules/askee/${published.bin.askee}`.replaceAll('/', '\\')
  buildWindowsCommand(join(FOLDER, 'lib/apps/cli/bin/askee.exe'), '', script)
}
const root = process.env.ASKEE_RELEASE_ROOT
if (root !== undefined) cpSync(root, join(FOLDER, 'lib/apps/cli/release-root.json'))
for (const file of [...TOP_PAGES, 'LICENSE-APACHE', 'LICENSE-MIT'])
  cpSync(join(ROOT, file), join(FOLDER, file))
for (const page of TOP_PAGES)
  writeFileSync(join(FOLDER, page), relinkPage(readFileSync(join(ROOT, page), 'utf8'), locatePackedFile))

const name = `askee-${version}.tgz`
const [path = join(ROOT, 'dist', name)] = positionals
/** It is beside the tarball, which may be on another disk than the checkout. */
const draft = `${path}.${process.pid}.tmp`
const files = readdirSync(FOLDER, { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map((entry) => relative(STAGING_FOLDER, join(entry.parentPath, entry.name)))
// `npm pack` would leave out the lock files.
await create(
  {
    file: draft,
    cwd: STAGING_FOLDER,
    gzip: true,
    portable: true,
    mtime: new Date('2000-01-01'),
    // The modes must not depend on the umask, and Windows has no executable bit.
    filter(path, stat): boolean {
      const isExecutable = (stat.mode ?? 0) & 0o100 || path.endsWith(published.bin.askee)
      stat.mode = isExecutable ? 0o100755 : 0o100644
      return true
    },
  },
  files.sort(),
)
renameWithRetrySync(draft, path)
process.stdout.write(`${path}\n`)

function locatePackedFile(path: string): string | undefined {
  return [path, `lib/${path}`].find((each) =>
    statSync(join(FOLDER, each), { throwIfNoEntry: false })?.isFile(),
  )
}

function manifestOf(folder: string): Record<string, unknown> {
  return JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8'))
}
