import { globSync, readFileSync } from 'node:fs'
import http from 'node:http'
import { isAbsolute, join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { type OutputAsset, type OutputChunk, type Plugin, rolldown } from 'rolldown'

export const ROOT = fileURLToPath(new URL('../', import.meta.url))
/** They find files of their own beside themselves, native ones among them. */
export const APART: readonly string[] = [
  'better-sqlite3-multiple-ciphers',
  '@napi-rs/keyring',
  'pino',
  'pkcs11js',
]

/**
 * Programs and all that they import, to be run on this machine alone: what lies beside a module is looked for where it
 * stands in the checkout.
 * @param programs main files by the names of their files, `.mjs` is added
 * @param onSource told of every file of the checkout, relative to its root, before it is read
 */
export function bundlePrograms(
  programs: Readonly<Record<string, string>>,
  onSource: (path: string) => void = () => undefined,
): Promise<readonly (OutputChunk | OutputAsset)[]> {
  return bundleWith(programs, [apart(), inPlace(onSource)])
}

/** Main files of the programs that the scripts in `apps/…/bin` run, by `run('…')`. */
export function programPaths(): string[] {
  const scripts = globSync('apps/*/bin/*.js', { cwd: ROOT }).map((path) =>
    readFileSync(join(ROOT, path), 'utf8'),
  )
  const paths = scripts.flatMap((text) =>
    [...text.matchAll(/\brun\('([^']+)'\)/g)].map(([, path = '']) => path),
  )
  return [...new Set(paths)].sort()
}

/** @param programs as for `bundlePrograms` */
export async function bundleWith(
  programs: Readonly<Record<string, string>>,
  plugins: Plugin[],
): Promise<readonly (OutputChunk | OutputAsset)[]> {
  const build = await rolldown({
    input: Object.fromEntries(Object.entries(programs).map(([name, path]) => [name, join(ROOT, path)])),
    platform: 'node',
    plugins: [quickHttp(), ...plugins],
    logLevel: 'warn',
  })
  const { output } = await build.generate({
    format: 'esm',
    keepNames: true,
    // Without spaces and comments a quarter less is to be read at each start, and written here.
    minify: { compress: false, mangle: false, codegen: true },
    // Beside no manifest, Node would parse .js twice to find out what it is.
    entryFileNames: '[name].mjs',
    chunkFileNames: '[name]-[hash].mjs',
  })
  await build.close()
  return output
}

/**
 * `import … from 'node:http'` reads all that the module offers, and some of that is loaded only then: 50 ms of processor time at each start
 * of a program that never uses it.
 */
function quickHttp(): Plugin {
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

function apart(): Plugin {
  return {
    name: 'apart',
    resolveId: {
      filter: { id: APART.map((name) => new RegExp(`^${name}$`)) },
      async handler(source, importer) {
        const resolved = await this.resolve(source, importer, { skipSelf: true })
        return resolved === null ? null : { id: pathToFileURL(resolved.id).href, external: true }
      },
    },
  }
}

/** Leaves every module the place that it has in the checkout. */
function inPlace(onSource: (path: string) => void): Plugin {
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
