import { globSync, readFileSync } from 'node:fs'
import http from 'node:http'
import { isAbsolute, join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { type OutputAsset, type OutputChunk, type Plugin, rolldown } from 'rolldown'

export const ROOT = fileURLToPath(new URL('../', import.meta.url))
export const SQLITE_PACKAGE = 'better-sqlite3-multiple-ciphers'
/** Packages that cannot be bundled, because they load files, such as native addons, relative to their own location. */
export const UNBUNDLED_PACKAGES: readonly string[] = [SQLITE_PACKAGE, '@napi-rs/keyring', 'pino', 'pkcs11js']

/**
 * Bundles programs with their imports. The bundles work only on this machine, because they load their assets from the checkout.
 * @param programs maps each bundle's name (without `.mjs`) to its entry file
 * @param onSource called with the repository-relative path of each source file before it is read
 */
export function bundlePrograms(
  programs: Readonly<Record<string, string>>,
  onSource: (path: string) => void = () => undefined,
): Promise<readonly (OutputChunk | OutputAsset)[]> {
  return bundleWithPlugins(programs, [externalizeUnbundled(), pinSourceUrls(onSource)])
}

/** Lists the entry files of all programs, as named by the `run('…')` and `locate('…')` calls in `apps/…/bin`. */
export function listProgramEntryFiles(): string[] {
  const scripts = globSync('apps/*/bin/*.js', { cwd: ROOT }).map((path) =>
    readFileSync(join(ROOT, path), 'utf8'),
  )
  const paths = scripts.flatMap((text) =>
    [...text.matchAll(/\b(?:run|locate)\('([^']+)'\)/g)].map(([, path = '']) => path),
  )
  return [...new Set(paths)].sort()
}

/**
 * Bundles programs with the given rolldown plugins.
 * @param programs maps each bundle's name (without `.mjs`) to its entry file
 */
export async function bundleWithPlugins(
  programs: Readonly<Record<string, string>>,
  plugins: Plugin[],
): Promise<readonly (OutputChunk | OutputAsset)[]> {
  const build = await rolldown({
    input: Object.fromEntries(Object.entries(programs).map(([name, path]) => [name, join(ROOT, path)])),
    platform: 'node',
    plugins: [httpShim(), omitUnused(), ...plugins],
    logLevel: 'warn',
  })
  const { output } = await build.generate({
    format: 'esm',
    keepNames: true,
    // Stripping whitespace and comments makes the bundle a quarter smaller, which speeds up every start.
    // V8 keeps each source text in memory, with two bytes a character if a single one is outside Latin-1.
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: true, asciiOnly: true } },
    // Without a package.json nearby, Node would parse a .js file twice to detect its module type.
    entryFileNames: '[name].mjs',
    chunkFileNames: '[name]-[hash].mjs',
  })
  await build.close()
  return output
}

/**
 * Replaces `node:http` with a shim that omits its lazily loaded exports. Importing the real module triggers their
 * getters, which costs 50 ms of CPU time at every start.
 */
function httpShim(): Plugin {
  const id = '\0http'
  const names = Object.entries(Object.getOwnPropertyDescriptors(http)).flatMap(([name, { get }]) =>
    get === undefined ? [name] : [],
  )
  return {
    name: 'quick http',
    resolveId: {
      filter: { id: /^(?:node:)?http$/ },
      handler: (_source, _importer, { kind }) => (kind === 'import-statement' ? id : null),
    },
    load: {
      filter: { id: /^\0http$/ },
      handler: () =>
        `const http = process.getBuiltinModule('node:http')\nexport default http\nexport const { ${names.join(', ')} } = http`,
    },
  }
}

/** Leaves out Fastify's schema compilers and its test client. The agent parses with zod, and never loads them. */
function omitUnused(): Plugin {
  return {
    name: 'omit unused',
    load: {
      filter: { id: /[\\/](?:ajv-compiler|fast-json-stringify-compiler|light-my-request)[\\/]index\.js$/ },
      handler: () =>
        "module.exports = () => { throw new Error('scripts/bundling.ts omits this part of Fastify') }",
    },
  }
}

function externalizeUnbundled(): Plugin {
  return {
    name: 'apart',
    resolveId: {
      filter: { id: UNBUNDLED_PACKAGES.map((name) => new RegExp(`^${name}$`)) },
      async handler(source, importer) {
        const resolved = await this.resolve(source, importer, { skipSelf: true })
        return resolved === null ? null : { id: pathToFileURL(resolved.id).href, external: true }
      },
    },
  }
}

/** Rewrites `import.meta.url` in each module to the URL of its source file, and reports each source file. */
function pinSourceUrls(onSource: (path: string) => void): Plugin {
  return {
    name: 'in place',
    load: {
      filter: { id: { exclude: /[\\/]node_modules[\\/]/ } },
      handler(id) {
        if (isAbsolute(id)) onSource(relative(ROOT, id))
        return null
      },
    },
    transform: {
      filter: { code: 'import.meta.url' },
      handler: (code, id) => code.replaceAll('import.meta.url', () => JSON.stringify(pathToFileURL(id).href)),
    },
  }
}
