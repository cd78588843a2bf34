import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the directories of the packages in node_modules that contain the given files. */
export function findOwningPackages(files: readonly string[]): string[] {
  const folders = files.flatMap(
    (path) => /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+(?=[\\/])/.exec(path)?.[0] ?? [],
  )
  return [...new Set(folders)]
}

/** Concatenates the names and license texts of packages. */
export function collectLicenseNotices(folders: readonly string[]): string {
  return [...new Set(folders)].sort().map(noticeOf).join('\n')
}

function noticeOf(folder: string): string {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  return formatNotice([manifest], readLicenseTexts(folder))
}

/** Reads the license files of an npm package or a crate. */
export function readLicenseTexts(folder: string): string[] {
  return readdirSync(folder)
    .filter((file) => /^(?:licen[cs]e|notice|copying|copyright)/i.test(file))
    .map((file) => readFileSync(join(folder, file), 'utf8').trim())
}

/** Formats license texts under a heading that lists the packages which they cover. */
export function formatNotice(
  packages: readonly { readonly name: string; readonly version: string; readonly license: string | null }[],
  texts: readonly string[],
): string {
  const names = packages.map(({ name, version, license }) => `${name} ${version}, ${license}`)
  return [['─'.repeat(80), ...names].join('\n'), ...texts, ''].join('\n\n')
}
