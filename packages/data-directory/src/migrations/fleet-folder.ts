import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { orUndefined, utf8 } from '@askee/core'
import { writeDurably } from '@askee/store'

/**
 * The second format stored a machine's last report in its registration file, and not in `reports`. Damaged files are left to
 * the fleet.
 */
export function upgradeFleetFolder(directory: string): void {
  const [machines, reports] = [join(directory, 'fleet', 'machines'), join(directory, 'fleet', 'reports')]
  for (const name of globSync('*.json', { cwd: machines })) {
    if (existsSync(join(reports, name))) continue
    const { seen, report } = orUndefined(() => JSON.parse(readFileSync(join(machines, name), 'utf8'))) ?? {}
    if (report) writeDurably(join(reports, name), utf8(JSON.stringify({ seen, report })))
  }
}
