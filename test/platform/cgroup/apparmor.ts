import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CPIO_EXECUTABLE_MODE, CPIO_FILE_MODE, type CpioEntry } from './cpio.ts'

export const APPARMOR_PROFILE_PATH = fileURLToPath(
  new URL('../../../installers/linux/apparmor/askee', import.meta.url),
)
export const APPARMOR_PARSER_PATH = '/usr/sbin/apparmor_parser'
const POLICY = '/etc/apparmor.d'
const INCLUDED = ['abi', 'tunables']

/**
 * Returns the initramfs entries for the AppArmor profile, the files that it includes, and `apparmor_parser` with its libraries.
 * The list is empty if the host has no parser; the virtual machine then reports the AppArmor tests as not run.
 */
export function apparmorInitramfsEntries(): CpioEntry[] {
  if (!existsSync(APPARMOR_PARSER_PATH)) return []
  const libraries =
    spawnSync('ldd', [APPARMOR_PARSER_PATH], { encoding: 'utf8' }).stdout.match(/\/\S+/g) ?? []
  const files = INCLUDED.flatMap((folder) => filesBelow(join(POLICY, folder)))
  return [
    ...[APPARMOR_PARSER_PATH, ...libraries].map((path) => entry(path, CPIO_EXECUTABLE_MODE)),
    ...files.map((path) => entry(path, CPIO_FILE_MODE)),
    // An empty configuration, so that only the profile's own settings apply.
    { path: 'etc/apparmor/parser.conf', mode: CPIO_FILE_MODE },
    { path: `${POLICY}/askee`.slice(1), mode: CPIO_FILE_MODE, content: readFileSync(APPARMOR_PROFILE_PATH) },
  ]
}

function entry(path: string, mode: number): CpioEntry {
  return { path: path.slice(1), mode, content: readFileSync(path) }
}

function filesBelow(folder: string): string[] {
  if (!existsSync(folder)) return []
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name))
  return paths.filter((path) => statSync(path).isFile())
}
