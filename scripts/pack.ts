/**
 * Builds the `askee` package as a tarball for `npm install -g`, and prints the tarball's path. The first argument sets that
 * path; the default is a file in `dist`.
 *
 * `ASKEE_RELEASE_ROOT` names the root of trust for updates (docs/operators/updates.md). If the variable is not set, `askee
 * update` asks the user for a root of trust.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { renameWithRetrySync } from '@askee/core'
import { ROOT } from './bundling.ts'
import { runNpm } from './npm.ts'
import { createShrinkwrap, PLATFORM_DEPENDENCIES } from './third-party.ts'

const { STAGING_FOLDER } = await import('./package.ts')

const FOLDER = join(STAGING_FOLDER, 'package')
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
  optionalDependencies: PLATFORM_DEPENDENCIES,
}
writeFileSync(join(FOLDER, 'package.json'), `${JSON.stringify(published, null, 2)}\n`)
writeFileSync(
  join(FOLDER, 'npm-shrinkwrap.json'),
  `${JSON.stringify(createShrinkwrap(published), null, 2)}\n`,
)
const root = process.env.ASKEE_RELEASE_ROOT
if (root !== undefined) cpSync(root, join(FOLDER, 'lib/apps/cli/release-root.json'))
for (const file of ['README.md', 'LICENSE-APACHE', 'LICENSE-MIT'])
  cpSync(join(ROOT, file), join(FOLDER, file))

const name = runNpm(ROOT, 'pack', FOLDER, '--silent', '--pack-destination', STAGING_FOLDER).trim()
const [path = join(ROOT, 'dist', name)] = process.argv.slice(2)
renameWithRetrySync(join(STAGING_FOLDER, name), path)
process.stdout.write(`${path}\n`)

function manifestOf(folder: string): Record<string, unknown> {
  return JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8'))
}
