/** Bundles code of the agent's packages for a Web Worker. Each package names its own browser variants in its `package.json`. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { findOwningPackages, trimZod } from '@askee/build-tools'
import { getOrInsert } from '@askee/core'
import type { Plugin } from 'rolldown'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const inTab = (path: string): string => join(ROOT, 'apps/tab/src', path)

/** The browser versions of Node's modules. Single functions of all other modules are in `RUNTIME`. */
const NODE_MODULES: Readonly<Record<string, string>> = {
  'node:crypto': inTab('polyfills/crypto.ts'),
  'node:net': inTab('polyfills/net.ts'),
  'node:zlib': inTab('polyfills/zlib.ts'),
}
const RUNTIME = inTab('polyfills/runtime.ts')
/** Libraries of features that a tab turns off, and what libraries load only in Node. */
const OMITTED =
  /^(@libp2p\/(autonat|upnp-nat)|@multiformats\/dns|@napi-rs\/keyring|better-sqlite3-multiple-ciphers|o1js|fs)$/

/** Returns a module with the exports of a Node module. Those that have no browser version throw when they are called. */
async function generateNodeModule(name: string): Promise<string> {
  const file = NODE_MODULES[name] ?? RUNTIME
  const source = readFileSync(file, 'utf8')
  const declare = (member: string): string =>
    new RegExp(`^export (function|class) ${member}\\b`, 'm').test(source)
      ? `export { ${member} } from ${JSON.stringify(file)}`
      : `function _${member}() { throw new Error('a browser has no ${name}.${member}') }; export { _${member} as ${member} }`
  return Object.keys(await import(name))
    .map(declare)
    .join('\n')
}

const browserPlatform: Plugin = {
  name: 'browser-platform',
  resolveId: {
    filter: { id: [/^node:/, OMITTED] },
    handler: (source) => `\0tab:${source}`,
  },
  load: {
    filter: { id: /^.tab:/ },
    handler: (id) => (id.includes(':node:') ? generateNodeModule(id.slice('\0tab:'.length)) : 'export {}'),
  },
}

/** Bundles one copy of each version of a library that npm installs many times. */
function deduplicate(id: RegExp): Plugin {
  const copies = new Map<string, string>()
  return {
    name: 'deduplicate',
    resolveId: {
      filter: { id },
      async handler(source, importer) {
        const path = (await this.resolve(source, importer))?.id ?? source
        const { version } = JSON.parse(readFileSync(`${findOwningPackages([path])[0]}/package.json`, 'utf8'))
        return getOrInsert(copies, `${source}@${version}`, () => path)
      },
    },
  }
}

/** Removes the optional parts of SQLite's script that a tab does not use: the worker API, virtual tables and other file systems. */
const trimSqlite: Plugin = {
  name: 'trim-sqlite',
  transform: {
    filter: { id: /sqlite3-bundler-friendly/ },
    handler: (code) =>
      code.replace(/^\t\tsqlite3ApiBootstrap\.initializers\.push\(.*?^\t\t\}\);$/gms, (part) =>
        /initWorker1API|declare_vtab|vfs\?\.(kvvfs|opfs|\["opfs-wl)/.test(part.slice(0, 200)) ? '' : part,
      ),
  },
}

/** Removes 50 kB of keys with which kad-dht refreshes its routing table. The mesh turns that off. */
const trimDht: Plugin = {
  name: 'trim-dht',
  load: { filter: { id: /kad-dht.*generated-prefix-list/ }, handler: () => 'export default []' },
}

/** Removes the parts of kad-dht that answer queries and provide content. A tab does neither. */
const trimDhtServer: Plugin = {
  name: 'trim-dht-server',
  load: {
    filter: { id: /kad-dht.*(rpc.index|reprovider)\.js$/ },
    handler: () => 'export class RPC { handlers = {}; handleMessage() {} }; export class Reprovider {}',
  },
}

/** Removes the code that finds and opens links. A tab gets its invitation from the page, which has verified it. */
const trimLinkReader: Plugin = {
  name: 'trim-link-reader',
  load: {
    filter: { id: /discovery.src.open\.ts$/ },
    handler: () =>
      "export const createInvitationOpener = () => () => Promise.reject(new Error('a tab opens no links'))",
  },
}

/** Removes the downloads before a campaign's first lease. A tab does not list that feature. */
const trimPrefetch: Plugin = {
  name: 'trim-prefetch',
  load: {
    filter: { id: /worker.src.data.campaign-prefetcher\.ts$/ },
    handler: () => 'export class CampaignPrefetcher { open() { return () => {} } update() {} idle() {} }',
  },
}

/** Removes the image codecs. A tab gets the project's picture from the page, which has verified it. */
const trimPictures: Plugin = {
  name: 'trim-pictures',
  load: { filter: { id: /projects.src.picture\.ts$/ }, handler: () => 'export {}' },
}

/** Removes libp2p's debug messages, which a tab cannot turn on. */
const trimLogs: Plugin = {
  name: 'trim-logs',
  transform: {
    filter: { id: /node_modules.@?libp2p.*\.js$/ },
    handler: (code) => code.replace(/^( +)((\w+\.)?log(\.trace|\.error)?\()/gm, '$1false && $2'),
  },
}

/**
 * Returns a script, and the files that it was made from.
 * @param input the entry point, relative to the checkout
 * @param alias further packages to replace
 */
export async function bundleForWorker(
  input: string,
  alias: Record<string, string> = {},
): Promise<{ code: string; sources: string[] }> {
  const { rolldown } = await import('rolldown')
  const build = await rolldown({
    input: join(ROOT, input),
    platform: 'browser',
    logLevel: 'warn',
    onLog: (level, log, print) => (log.code === 'SHIMMED_EXPORT' ? undefined : print(level, log)),
    plugins: [
      browserPlatform,
      deduplicate(/^(p-event|p-timeout|protons-runtime|uint8arraylist|uint8arrays)(\/|$)/),
      trimSqlite,
      trimDht,
      // The tests of the mesh run whole DHT nodes in a browser.
      !input.includes('/test/') && trimDhtServer,
      trimLinkReader,
      trimPrefetch,
      trimPictures,
      trimLogs,
      trimZod,
    ],
    resolve: { alias, conditionNames: ['worker', 'browser', 'import', 'default'] },
    // The omitted libraries export nothing.
    shimMissingExports: true,
    treeshake: { moduleSideEffects: (id) => id.startsWith(inTab('')) },
    transform: {
      inject: {
        Buffer: [inTab('polyfills/buffer.ts'), 'Buffer'],
        process: [RUNTIME, 'process'],
        setImmediate: [RUNTIME, 'setImmediate'],
        'performance.eventLoopUtilization': [RUNTIME, 'eventLoopUtilization'],
      },
      define: { 'import.meta.url': 'location.origin', 'import.meta': '{}' },
    },
  })
  const { output } = await build.generate({
    format: 'iife',
    strict: true,
    minify: true,
    // No further bundler reads the annotations. License comments stay.
    comments: { annotation: false, jsdoc: false, legal: true },
    codeSplitting: false,
  })
  await build.close()
  return { code: output[0].code, sources: output[0].moduleIds.filter((id) => !id.startsWith('\0')) }
}
