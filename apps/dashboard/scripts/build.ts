/** Builds the window into `build/`, and the assets of the static invitation page into `build/invitation/`. */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildIfChanged, listRecursively, trimZod } from '@askee/build-tools'
import type { OutputChunk, Plugin } from 'rolldown'
import { LANGUAGES } from '../src/i18n/languages.ts'
import { type Area, PAGE_AREAS, readCatalog, WINDOW_AREAS } from './catalogs.ts'
import { buildPageStyles, buildWindowStyles } from './styles.ts'

const root = fileURLToPath(new URL('../', import.meta.url))

/** Removes the route summaries from the bundle, because only the API documentation uses them. */
const dropRouteSummaries: Plugin = {
  name: 'drop-route-summaries',
  transform: {
    filter: { id: /client[\\/]src[\\/]api[\\/]/ },
    handler: (code) => code.replace(/^ {4}summary:\s+['"].*,$/gm, ''),
  },
}

/** The areas that the invitation page shares with the window. */
const SHARED_AREAS = WINDOW_AREAS.filter(({ name }) => name === 'common' || name === 'join')
/** The areas and the style sheets of a tab's squares, thanks and card. Its error alert reads `join`. */
const CONTRIBUTION_AREAS = [
  ...SHARED_AREAS,
  ...WINDOW_AREAS.filter(({ name }) => name === 'impact' || name === 'squares'),
]
const CONTRIBUTION_SHEETS = ['squares', 'project']

/** Removes the window's messages that are not in `areas`. */
function keepMessages(areas: readonly Area[]): Plugin {
  return {
    name: 'keep-messages',
    load: {
      filter: { id: /src[\\/]i18n[\\/]en[\\/]/ },
      handler: (id) => (areas.some(({ name }) => basename(id) === `${name}.json`) ? null : '{}'),
    },
  }
}

/** Writes `PREFIX-LANGUAGE.json` for each language but English, which is in the script. */
function writeTranslations(prefix: string, areas: readonly Area[]): void {
  for (const language of Object.keys(LANGUAGES).filter((code) => code !== 'en'))
    writeFileSync(`${prefix}-${language}.json`, JSON.stringify(readCatalog(areas, language)))
}

async function bundle(
  input: string,
  format: 'esm' | 'iife',
  ...plugins: Plugin[]
): Promise<{ code: string; chunks: OutputChunk[]; sources: string[] }> {
  const { rolldown } = await import('rolldown')
  const build = await rolldown({
    input: `${root}src/${input}`,
    platform: 'browser',
    // The oldest supported browser, the Chromium of Electron 9.
    transform: { target: 'chrome83' },
    logLevel: 'warn',
    plugins: [dropRouteSummaries, trimZod, ...plugins],
    // Otherwise `@askee/core` brings its CBOR codec, which no page uses.
    treeshake: { moduleSideEffects: [{ test: /node_modules.cborg|packages.core.src/, sideEffects: false }] },
  })
  // The only code that loads on demand is the QR decoder, and the manual's parser and search. The agent serves these names.
  const { output } = await build.generate({
    format,
    minify: true,
    entryFileNames: 'app.js',
    chunkFileNames: ({ name }) => (name === 'qr-decoder' ? 'qr-decoder.js' : 'manual.js'),
  })
  const sources = await build.watchFiles
  await build.close()
  const [{ code }, ...others] = output
  return { code, chunks: others.filter((file) => file.type === 'chunk'), sources }
}

await buildIfChanged(`${root}build`, async () => {
  const styles = buildWindowStyles()
  const app = await bundle('main.tsx', 'esm')
  // Not a module, so that the page can be previewed from a disk.
  const invitation = await bundle('invitation-page/main.tsx', 'iife', keepMessages(SHARED_AREAS))
  const contribution = await bundle(
    'invitation-page/tab/contribution-module.tsx',
    'esm',
    keepMessages(CONTRIBUTION_AREAS),
  )

  rmSync(`${root}build`, { recursive: true, force: true })
  mkdirSync(`${root}build/invitation`, { recursive: true })
  cpSync(`${root}page`, `${root}build`, { recursive: true })
  writeFileSync(`${root}build/app.js`, app.code)
  for (const { fileName, code } of app.chunks) writeFileSync(`${root}build/${fileName}`, code)
  writeFileSync(`${root}build/style.css`, styles)
  cpSync(`${root}page/icon.svg`, `${root}build/invitation/askee.svg`)
  writeFileSync(`${root}build/invitation/invitation.js`, invitation.code)
  writeFileSync(`${root}build/invitation/invitation.css`, buildPageStyles())
  writeTranslations(`${root}build/messages`, WINDOW_AREAS)
  writeTranslations(`${root}build/invitation/messages`, [...SHARED_AREAS, ...PAGE_AREAS])
  const sheets = CONTRIBUTION_SHEETS.map((name) => readFileSync(`${root}style/${name}.css`, 'utf8'))
  writeFileSync(`${root}build/invitation/tab-contribution.js`, contribution.code)
  writeFileSync(`${root}build/invitation/tab-contribution.css`, sheets.join('\n'))
  writeTranslations(`${root}build/invitation/tab-messages`, CONTRIBUTION_AREAS)
  const folders = ['page', 'scripts', 'style', 'src'].flatMap((folder) => listRecursively(`${root}${folder}`))
  return [...app.sources, ...invitation.sources, ...contribution.sources, ...folders]
})
