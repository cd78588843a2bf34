/** Finds symbolic links that would send volunteers more than the user named. */

import { lstatSync, realpathSync } from 'node:fs'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { orUndefined } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { usageErrorWithCode } from '../errors.ts'
import { type JobContext, warning } from '../events.ts'
import { commonParentFolder } from '../results/names.ts'
import { listFolder, tryStat } from './files.ts'
import type { Wording } from './wording.ts'

/** Matches the names that shells give to pipes and redirections. */
const DESCRIPTOR = /^\/(?:dev\/(?:stdin$|fd\/)|proc\/)/

/**
 * Checks the files and folders that the user named. One that is reached through a link gives a warning with its target.
 * @param skips whether a path below a named folder is not sent
 * @throws AskeeError `cli/usage` if a link in a named folder leads outside all of them, or a named link to a folder above it
 */
export function checkLinks(
  named: readonly string[],
  skips: (source: string) => boolean,
  wording: Wording,
  { root, emit }: JobContext,
): void {
  const top = resolve(root)
  const targets = new Map<string, string>()
  for (const path of new Set(named.map((one) => resolve(one)))) {
    const real = DESCRIPTOR.test(path) ? undefined : tryRealPath(path)
    if (real !== undefined) targets.set(path, real)
  }
  const describe = (path: string, real: string): string =>
    escapeTerminalText(`${isBelow(path, top) ? relative(top, path) : path} leads to ${real}`)
  const refusal = (link: string, real: string): Error =>
    usageErrorWithCode(
      'askee/outside-link',
      `the link ${describe(link, real)}, outside what you named. Remove the link, or ${wording.followLink}. Nothing was sent.`,
    )
  const allowed = new Set(targets.values())
  for (const [path, real] of targets) {
    if (tryStat(path)?.isDirectory() !== true) continue
    if (isBelow(join(realpathSync.native(dirname(path)), 'link'), real) && lstatSync(path).isSymbolicLink())
      throw refusal(path, real)
    for (const link of linksBelow(path, skips)) {
      const target = tryRealPath(link)
      if (target === undefined) continue
      if (!isWithin(target, allowed)) throw refusal(link, target)
      // The target is sent under the link's name, even if it is skipped under its own. Its links need the check too.
      if (!targets.has(target)) targets.set(target, target)
    }
  }
  // Links above these folders, such as a linked home folder, add nothing to what was named.
  const outer = commonParentFolder([...targets.keys()].filter((path) => !isBelow(path, top)))
  const [realTop, realOuter] = [tryRealPath(top) ?? top, tryRealPath(outer) ?? outer]
  const isDirect = ([path, real]: [string, string]): boolean => {
    if (path === real) return true
    const direct = isBelow(path, top)
      ? join(realTop, relative(top, path))
      : join(realOuter, relative(outer, path))
    return direct.toLowerCase() === real.toLowerCase()
  }
  const direct = new Set([...targets].filter(isDirect).map(([, real]) => real))
  const [first, ...others] = [...targets].filter(([, real]) => !isWithin(real, direct))
  if (first === undefined) return
  const more = others.length === 0 ? '' : ` (and ${others.length} more: --dry-run lists them)`
  emit(
    warning(
      'followed-link',
      `${describe(...first)} through a link, and volunteers can read that${more}. --follow-links confirms this`,
    ),
  )
}

function* linksBelow(folder: string, skips: (source: string) => boolean): Generator<string> {
  for (const name of listFolder(folder)) {
    const path = join(folder, name)
    const found = skips(path) ? undefined : lstatSync(path, { throwIfNoEntry: false })
    if (found?.isSymbolicLink()) yield path
    else if (found?.isDirectory()) yield* linksBelow(path, skips)
  }
}

function isBelow(path: string, folder: string): boolean {
  return path.startsWith(join(folder, sep))
}

/** Whether `paths` has the path or a folder above it. */
function isWithin(path: string, paths: ReadonlySet<string>): boolean {
  return paths.has(path) || (dirname(path) !== path && isWithin(dirname(path), paths))
}

/** Returns undefined for a missing file or a broken link, which is reported when it is read. */
export function tryRealPath(path: string): string | undefined {
  return orUndefined(() => realpathSync.native(path))
}
