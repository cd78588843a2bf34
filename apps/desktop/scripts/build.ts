/** Bundles the app into `build/`: one script for Electron 9 and later, and the tray icons. Electron itself stays external. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { Plugin } from 'rolldown'
import { allBelow, makeWhenChanged } from '../../../scripts/when-changed.ts'

const root = fileURLToPath(new URL('../', import.meta.url))

await makeWhenChanged(`${root}build`, async () => {
  const { rolldown } = await import('rolldown')
  const build = await rolldown({
    input: `${root}src/main.ts`,
    platform: 'node',
    external: ['electron'],
    plugins: [forOldNode()],
    transform: { target: 'es2019' },
    logLevel: 'warn',
  })
  const { output } = await build.generate({ format: 'cjs', codeSplitting: false })
  const sources = await build.watchFiles
  await build.close()

  rmSync(`${root}build`, { recursive: true, force: true })
  mkdirSync(`${root}build`)
  cpSync(`${root}assets/pictures`, `${root}build/pictures`, { recursive: true })
  writeFileSync(`${root}build/main.js`, output[0].code)
  writeFileSync(
    `${root}build/package.json`,
    `${JSON.stringify({ name: 'askee', productName: 'Askee', version: '0.1.0', main: 'main.js' }, null, 2)}\n`,
  )
  return [...sources, ...allBelow(`${root}scripts`), ...allBelow(`${root}assets/pictures`)]
})

/** Shims the modules that Node 12 lacks, and strips the `node:` prefix, which it does not support. */
function forOldNode(): Plugin {
  const replaced: Readonly<Record<string, string>> = {
    '@askee/core': 'core.ts',
    'node:fs/promises': 'fs-promises.ts',
    'node:http': 'http.ts',
    'node:stream/promises': 'stream-promises.ts',
    'node:timers/promises': 'timers-promises.ts',
  }
  return {
    name: 'for old Node',
    resolveId(source, importer) {
      const file = replaced[source]
      if (file !== undefined && !importer?.startsWith(`${root}scripts/old-node/`))
        return `${root}scripts/old-node/${file}`
      return source.startsWith('node:') ? { id: source.slice('node:'.length), external: true } : null
    },
  }
}
