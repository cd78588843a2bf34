import { spawnSync } from 'node:child_process'
import { locateNativeBinaries } from '../../src/index.ts'

/** Returns the warden, or the reason why V8 cannot be sandboxed here. V8's sandbox needs user namespaces. */
export function locateWardenForV8(): { readonly warden: string } | { readonly missing: string } {
  if (process.platform !== 'linux') return { missing: 'Linux only' }
  const binaries = locateNativeBinaries()
  if ('missing' in binaries) return binaries
  const { stdout } = spawnSync(binaries.warden, ['--probe'], { encoding: 'utf8', env: {} })
  const { tier } = JSON.parse(stdout) as { tier: string }
  return tier === 'contained' ? binaries : { missing: `the warden reaches the tier ${tier} only` }
}
