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
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  const files = readdirSync(folder).filter((file) => /^(?:licen[cs]e|notice|copying)/i.test(file))
  const texts = files.map((file) => readFileSync(join(folder, file), 'utf8').trim())
  return [`${'─'.repeat(80)}\n${name} ${version}, ${license}`, ...texts, ''].join('\n\n')
}
