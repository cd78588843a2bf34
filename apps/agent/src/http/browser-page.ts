import { readFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'

/** Where `npm run build` puts the page. */
export const DASHBOARD_BUILD_DIRECTORY = fileURLToPath(new URL('../../../dashboard/build/', import.meta.url))

/** The only files that are served. A request's path is never used as a file path. */
const FILES: Readonly<Record<string, { readonly name: string; readonly type: string }>> = {
  '/': { name: 'index.html', type: 'text/html; charset=utf-8' },
  '/app.js': { name: 'app.js', type: 'text/javascript; charset=utf-8' },
  '/style.css': { name: 'style.css', type: 'text/css; charset=utf-8' },
  '/icon.svg': { name: 'icon.svg', type: 'image/svg+xml' },
}

export interface DashboardAsset {
  readonly type: string
  readonly bytes: Uint8Array
}

/**
 * Reads a file of the page, or returns null for an unknown path.
 * @throws a file system error if the page was not built
 */
export async function readDashboardAsset(directory: string, path: string): Promise<DashboardAsset | null> {
  const file = Object.hasOwn(FILES, path) ? FILES[path] : undefined
  if (file === undefined) return null
  return { type: file.type, bytes: await readFile(`${directory}/${file.name}`) }
}
