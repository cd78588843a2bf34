import { existsSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Locates the `askee` command: `ASKEE_COMMAND` (as JSON), the bundled one (AppImage, NSIS, dmg), or the installed one (Debian).
 * @param resources the app's resources folder
 */
export function askeeCommand(resources: string, named = process.env.ASKEE_COMMAND): readonly string[] {
  if (named !== undefined) return JSON.parse(named)
  const modules = join(resources, 'askee/node_modules')
  const program = join(modules, 'askee/lib/apps/cli/bin/askee.js')
  if (!existsSync(program)) return ['askee']
  const system = process.platform === 'win32' ? 'win' : process.platform
  const node = join(modules, `node-${system}-${process.arch}/bin/node${system === 'win' ? '.exe' : ''}`)
  return [existsSync(node) ? node : 'node', program]
}
