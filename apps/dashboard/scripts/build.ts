/** Builds the page into `build/`: one script, one style sheet and one icon. */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { Plugin } from 'rolldown'
import { allBelow, makeWhenChanged } from '../../../scripts/when-changed.ts'

const root = fileURLToPath(new URL('../', import.meta.url))
/** Order matters: among rules of equal specificity, the later one wins. */
const STYLES = ['tokens', 'text', 'frame', 'controls', 'lists', 'plots', 'join', 'consent', 'asking']

/** Only the API's documentation reads the summaries of its routes, so the page need not download them. */
const dropRouteSummaries: Plugin = {
  name: 'drop-route-summaries',
  transform: {
    filter: { id: /client[\\/]src[\\/]api[\\/]/ },
    handler: (code) => code.replace(/^ {4}summary:\s+['"].*,$/gm, ''),
  },
}

await makeWhenChanged(`${root}build`, async () => {
  const { rolldown } = await import('rolldown')
  const build = await rolldown({
    input: `${root}src/main.tsx`,
    platform: 'browser',
    // The oldest supported browser, the Chromium of Electron 9.
    transform: { target: 'chrome83' },
    logLevel: 'warn',
    plugins: [dropRouteSummaries],
  })
  const { output } = await build.generate({ format: 'esm', minify: true })
  const sources = await build.watchFiles
  await build.close()
  const [script] = output

  rmSync(`${root}build`, { recursive: true, force: true })
  mkdirSync(`${root}build`)
  cpSync(`${root}page`, `${root}build`, { recursive: true })
  writeFileSync(`${root}build/app.js`, script.code)
  writeFileSync(
    `${root}build/style.css`,
    STYLES.map((name) => readFileSync(`${root}style/${name}.css`, 'utf8')).join('\n'),
  )
  return [...sources, ...['page', 'scripts', 'style'].flatMap((folder) => allBelow(`${root}${folder}`))]
})
