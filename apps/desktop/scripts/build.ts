/**
 * Builds the app's main and preload scripts (for Electron 9 and later), its launcher, watchdog and tray icons into `build/`.
 * Electron itself is not bundled.
 */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildIfChanged, listRecursively } from '@askee/build-tools'
import type { Plugin } from 'rolldown'

const root = fileURLToPath(new URL('../', import.meta.url))

await buildIfChanged(`${root}build`, async () => {
  rmSync(`${root}build`, { recursive: true, force: true })
  mkdirSync(`${root}build`)
  cpSync(`${root}assets/pictures`, `${root}build/pictures`, { recursive: true })
  const { version } = JSON.parse(readFileSync(`${root}package.json`, 'utf8'))
  // Linux desktops match windows and notifications to the installed entry by `desktopName`.
  const manifest = {
    name: 'askee',
    productName: 'Askee',
    desktopName: 'askee-desktop.desktop',
    version,
    main: 'main.js',
  }
  writeFileSync(`${root}build/package.json`, `${JSON.stringify(manifest, null, 2)}\n`)
  const sources = await Promise.all(['main', 'launcher', 'preload', 'watchdog'].map(bundle))
  return [
    ...sources.flat(),
    `${root}package.json`,
    ...listRecursively(`${root}scripts`),
    ...listRecursively(`${root}assets/pictures`),
  ]
})

/** Bundles `src/NAME.ts` into `build/NAME.js`, and returns the paths of the source files that the bundler read. */
async function bundle(name: string): Promise<string[]> {
  const { rolldown } = await import('rolldown')
  const build = await rolldown({
    input: join(root, `src/${name}.ts`),
    platform: 'node',
    external: ['electron'],
    plugins: [forOldNode()],
    transform: { target: 'es2019' },
    logLevel: 'warn',
  })
  const { output } = await build.generate({ format: 'cjs', codeSplitting: false })
  const sources = await build.watchFiles
  await build.close()
  writeFileSync(`${root}build/${name}.js`, output[0].code)
  return sources
}

/** Shims the modules that Node 12 lacks, and strips the `node:` prefix, which it does not support. */
function forOldNode(): Plugin {
  const replaced: Readonly<Record<string, string>> = {
    '@askee/core': 'core.ts',
    'node:fs/promises': 'fs-promises.ts',
    'node:http': 'http.ts',
    'node:stream/promises': 'stream-promises.ts',
    'node:timers/promises': 'timers-promises.ts',
  }
  const shims = join(root, 'scripts/old-node')
  return {
    name: 'for old Node',
    resolveId(source, importer) {
      const file = replaced[source]
      if (file !== undefined && !importer?.startsWith(shims)) return join(shims, file)
      return source.startsWith('node:') ? { id: source.slice('node:'.length), external: true } : null
    },
  }
}
