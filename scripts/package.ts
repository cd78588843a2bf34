/**
 * Builds the `lib` folder of the npm package `askee`. It holds the bundled programs of `apps/…/bin`, the assets that
 * they reference as `new URL('…', import.meta.url)`, the manual, the Python package's wheel, the dependencies that
 * cannot be bundled, and this system's native-sandbox binaries.
 */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path'
import { collectLicenseNotices, findOwningPackages } from '@askee/build-tools'
import { pathOf } from '@askee/manual'
import { listTopics } from '@askee/manual/files'
import type { Plugin } from 'rolldown'
import { bundled } from '../apps/cli/bin/bundle.js'
import {
  bundleWithPlugins,
  listProgramEntryFiles,
  ROOT,
  SQLITE_PACKAGE,
  UNBUNDLED_PACKAGES,
} from './bundling.ts'
import { readAddonNotices, writeSandboxNotices } from './notices.ts'
import { addTransitiveDependencies, PLATFORM_DEPENDENCIES } from './third-party.ts'
import { buildWheel, PYTHON_PACKAGE } from './wheel.ts'

/** The staging folder. Its name has the process id, because two builds may run at the same time. */
export const STAGING_FOLDER = join(ROOT, `dist/packing-${process.pid}`)
const OUT = join(STAGING_FOLDER, 'package/lib')
const ASSET_URL = /new URL\(\s*(['"`])(.+?)\1,\s*import\.meta\.url,?\s*\)/g
const IN_WORKSPACE = /^(?:apps|packages)\/[^/]+\/./
/** Matches the sources and intermediate files of a native addon, which the package does not need. */
const NATIVE_SOURCES = /[\\/](?:deps|src|includes|obj\.target)$/

const assets = new Set([
  'apps/cli/bin',
  'installers/monitoring/alerts.yml',
  'installers/monitoring/dashboard.json',
])
rmSync(STAGING_FOLDER, { recursive: true, force: true })
process.once('exit', () => rmSync(STAGING_FOLDER, { recursive: true, force: true }))
const programs = listProgramEntryFiles().map((path) => [bundled(path).replace(/\.mjs$/, ''), path])
const output = await bundleWithPlugins(Object.fromEntries(programs), [externalizeUnbundled(), relocatable()])
const chunks = output.filter((file) => file.type === 'chunk')
for (const { fileName, code } of chunks) write(`program/${fileName}`, code)
for (const path of [...assets, ...listManualFiles()]) copy(path)
const [wheelName, wheel] = await buildWheel()
write(`${PYTHON_PACKAGE}/${wheelName}`, wheel)
const dependencies = addTransitiveDependencies(
  UNBUNDLED_PACKAGES.filter((name) => !(name in PLATFORM_DEPENDENCIES)),
)
for (const path of dependencies) copyDependency(path)
const bundledPackages = findOwningPackages(chunks.flatMap(({ moduleIds }) => moduleIds))
const notices = [collectLicenseNotices([...bundledPackages, ...dependencies]), readAddonNotices()]
write('THIRD-PARTY-LICENSES', notices.join('\n'))
copyNative()

function externalizeUnbundled(): Plugin {
  return {
    name: 'apart',
    resolveId: (source) => (UNBUNDLED_PACKAGES.includes(source) ? { id: source, external: true } : null),
  }
}

/**
 * Rewrites `import.meta.url` so that modules find their assets wherever the package is installed, and collects the
 * assets.
 */
function relocatable(): Plugin {
  return {
    name: 'relocatable',
    transform(code, id) {
      if (!isAbsolute(id) || !code.includes('import.meta.url')) return null
      const path = inCheckout(id)
      // Some packages read their own version.
      for (const folder of findOwningPackages([id])) copy(`${relative(ROOT, folder)}/package.json`)
      const withAssets = code.replace(ASSET_URL, (whole, _quote, named: string) => {
        const asset = inCheckout(join(dirname(id), named))
        if (!IN_WORKSPACE.test(asset)) return whole
        // Bundle worker threads, because Node does not run TypeScript from installed packages.
        if (asset.endsWith('.ts')) {
          return `new URL(import.meta.ROLLUP_FILE_URL_${this.emitFile({ type: 'chunk', id: join(ROOT, asset) })})`
        }
        // For a computed file name, include its whole folder.
        assets.add(asset.replace(/\/[^/]*\$\{.*$/, ''))
        return whole
      })
      const url = `new URL(${JSON.stringify(`../${path}`)}, import.meta.url).href`
      return withAssets.replaceAll('import.meta.url', () => url)
    },
  }
}

/** The users' pages, and the pictures that they and the README show. */
function listManualFiles(): string[] {
  const pages = listTopics().map(pathOf)
  const pictures = [...pages, 'README.md'].flatMap(
    (page) => readFileSync(join(ROOT, page), 'utf8').match(/\bpictures\/[\w.-]+(?=\))/g) ?? [],
  )
  return [...pages, ...pictures.map((picture) => `docs/${picture}`)]
}

/** A path relative to the checkout, with forward slashes on every system. */
function inCheckout(path: string): string {
  return relative(ROOT, path).replaceAll(sep, '/')
}

function copyDependency(folder: string): void {
  // `askee doctor --build-sqlite` needs SQLite's sources.
  const omitsSources = existsSync(join(folder, 'binding.gyp')) && !folder.endsWith(SQLITE_PACKAGE)
  cpSync(folder, join(OUT, relative(ROOT, folder)), {
    recursive: true,
    filter: (path) => !(omitsSources && NATIVE_SOURCES.test(path)),
  })
}

function copyNative(): void {
  const suffix = process.platform === 'win32' ? '.exe' : ''
  const folder = join(OUT, 'native', `${process.platform}-${process.arch}`)
  for (const name of [`askee-warden${suffix}`, `askee-runner${suffix}`, 'libaskee_seal.so']) {
    const from = join(ROOT, 'native-sandbox/target/release', name)
    if (existsSync(from)) cpSync(from, join(folder, name))
  }
  if (existsSync(folder)) writeSandboxNotices(folder, process.platform)
}

function copy(path: string): void {
  if (!existsSync(join(ROOT, path))) {
    throw new Error(`${path} is named by the programs and was not built: the package would lack it`)
  }
  cpSync(join(ROOT, path), join(OUT, path), { recursive: true, filter: (from) => !isPythonLeftover(from) })
}

/** Whether Python or its tools may have left this file or folder among the sources. */
function isPythonLeftover(path: string): boolean {
  if (basename(path) === '__pycache__') return true
  return inCheckout(path).startsWith(`${PYTHON_PACKAGE}/`) && !path.endsWith('.py') && statSync(path).isFile()
}

function write(path: string, content: string | Uint8Array): void {
  mkdirSync(dirname(join(OUT, path)), { recursive: true })
  writeFileSync(join(OUT, path), content)
}
