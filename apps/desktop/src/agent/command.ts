import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { nodePackage } from '../../../cli/bin/node-package.js'

/**
 * Returns the paths of the Node executable and the `askee` script that are bundled with the Windows and macOS apps.
 * Node is bundled because an app does not get the shell's PATH.
 * @param resources the app's resources folder
 */
export function locateBundledCommand(
  resources: string,
  { platform, arch }: { readonly platform: string; readonly arch: string } = process,
): readonly [node: string, script: string] {
  const askee = join(resources, 'askee/node_modules/askee')
  const { name, program } = nodePackage(platform, arch)
  return [join(askee, 'node_modules', name, program), join(askee, 'lib/apps/cli/bin/askee.js')]
}

/**
 * Returns the command line that runs `askee`. A JSON array in `ASKEE_COMMAND` takes precedence. Next comes the copy
 * that is bundled with the app, and last the `askee` on the PATH, which the Debian package installs.
 */
export function locateAskeeCommand(resources: string, named = process.env.ASKEE_COMMAND): readonly string[] {
  if (named !== undefined) return JSON.parse(named)
  const bundled = locateBundledCommand(resources)
  return existsSync(bundled[1]) ? bundled : ['askee']
}

/** Returns the Node executable of an installed app. The Debian package `askee` installs it beside the app's folder. */
export function locateInstalledNode(resources: string): string {
  return locateBundledCommand(process.platform === 'linux' ? join(resources, '../..') : resources)[0]
}
