/** Bundles code of the agent's packages for a Web Worker. The tables below are all that differs from an agent. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { getOrInsert } from '@askee/core'
import type { Plugin } from 'rolldown'
import { findOwningPackages } from '../../../scripts/third-party.ts'

const ROOT = fileURLToPath(new URL('../../../', import.meta.url))
const inTab = (path: string): string => join(ROOT, 'apps/tab/src', path)

/** Files of other packages, and the files that replace them. */
const REPLACEMENTS = new Map(
  Object.entries({
    '../node_modules/@libp2p/kad-dht/dist/src/routing-table/refresh.js': 'replacements/dht-refresh.ts',
    'keys/src/aead.ts': 'replacements/aead.ts',
    'network/src/fast-noise.ts': 'replacements/transports.ts',
    'network/src/reach/relay-server.ts': 'replacements/transports.ts',
    'network/src/listening-ports.ts': 'replacements/transports.ts',
    'network/src/peer-store-file.ts': 'replacements/transports.ts',
    'network/src/reach/stun.ts': 'replacements/transports.ts',
    'network/src/transports/http.ts': 'replacements/transports.ts',
    'network/src/reach/webrtc.ts': 'replacements/transports.ts',
    'network/src/transports/tcp.ts': 'replacements/transports.ts',
    'network/src/transports/websocket.ts': 'replacements/transports.ts',
    'sandbox/child/pipes.cjs': 'replacements/runner-pipes.ts',
    'sandbox/child/platform.cjs': 'replacements/runner-platform.ts',
    'store/src/database.ts': 'storage/database.ts',
    'wasm/src/thread/instrument-in-thread.ts': 'replacements/instrument-in-thread.ts',
  }).map(([original, replacement]) => [join(ROOT, 'packages', original), inTab(replacement)]),
)
/** The browser versions of Node's modules. Single functions of all other modules are in `RUNTIME`. */
const NODE_MODULES: Readonly<Record<string, string>> = {
  'node:crypto': inTab('compat/crypto.ts'),
  'node:net': inTab('compat/net.ts'),
  'node:zlib': inTab('compat/zlib.ts'),
}
const RUNTIME = inTab('compat/runtime.ts')
/** Libraries of features that a tab turns off, and what libraries load only in Node. */
const OMITTED =
  /^(@libp2p\/(autonat|mdns|upnp-nat)|@multiformats\/dns|@napi-rs\/keyring|better-sqlite3-multiple-ciphers|o1js|fs)$/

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
    filter: { id: [/^node:/, /^@askee\/core$/, /^\..*(\.ts|\.cjs|refresh\.js)$/, OMITTED] },
    handler(source, importer = '') {
      // The package's own browser entry point leaves out the adapters.
      if (source === '@askee/core') return join(ROOT, 'packages/core/src/index.ts')
      return source.startsWith('.') ? REPLACEMENTS.get(join(importer, '..', source)) : `\0tab:${source}`
    },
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
        return getOrInsert(copies, version, () => path)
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
    plugins: [browserPlatform, deduplicate(/^protons-runtime$/), deduplicate(/^uint8arraylist$/), trimSqlite],
    resolve: { alias },
    // A package's entry point also exports what only agents use, including from replaced files.
    shimMissingExports: true,
    treeshake: { moduleSideEffects: (id) => id.startsWith(inTab('')) },
    transform: {
      inject: {
        Buffer: [inTab('compat/buffer.ts'), 'Buffer'],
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
    codeSplitting: false,
  })
  await build.close()
  return { code: output[0].code, sources: output[0].moduleIds.filter((id) => !id.startsWith('\0')) }
}
