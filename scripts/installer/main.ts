/**
 * `npm run installer -- windows|macos|linux`: builds that system's installer in `dist` and prints its path.
 * - `--arch x64|arm64`: the target CPU. When building for this machine's operating system, the default is this machine's CPU.
 *   Otherwise it is arm64 for macOS and x64 for Windows.
 * - `--release`: fails if the native sandbox is missing, instead of warning.
 * - `--uncompressed`: skips compression to build faster, for tests.
 *
 * installers/README.md lists the tools that each system needs.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { getElectronBuild } from '../../apps/desktop/scripts/electron.ts'
import { stageAgent } from './agent.ts'
import { DIST_DIRECTORY, type InstallerBuilder } from './build.ts'
import { linuxBuilder } from './linux.ts'
import { macosBuilder } from './macos.ts'
import { collectNativePrograms } from './native.ts'
import { windowsBuilder } from './windows.ts'

const SYSTEMS = new Map<string, InstallerBuilder>(
  Object.entries({ windows: windowsBuilder, macos: macosBuilder, linux: linuxBuilder }),
)

try {
  await main()
} catch (error) {
  process.stderr.write(`No installer was built: ${error instanceof Error ? error.message : error}\n`)
  process.exitCode = 1
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      arch: { type: 'string' },
      release: { type: 'boolean', default: false },
      uncompressed: { type: 'boolean', default: false },
    },
  })
  const system = SYSTEMS.get(positionals.join(' '))
  if (system === undefined) throw new Error('name one system: npm run installer -- windows|macos|linux')
  const { platform, architectures } = system
  const isHost = platform === process.platform && architectures.includes(process.arch)
  const arch = values.arch ?? (isHost ? process.arch : architectures[0])
  if (!architectures.includes(arch))
    throw new Error(`--arch must be ${architectures.join(' or ')}, not ${arch}`)
  system.checkTools()

  const target = { platform, arch }
  const programs = collectNativePrograms(target, values.release)
  const electron = await getElectronBuild(target)
  mkdirSync(DIST_DIRECTORY, { recursive: true })
  const stage = mkdtempSync(join(DIST_DIRECTORY, 'installer-'))
  try {
    const agent = join(stage, 'agent')
    stageAgent(agent, target, programs)
    const files = await system.pack({ target, stage, agent, electron, compress: !values.uncompressed })
    process.stdout.write(`${files.join('\n')}\n`)
  } finally {
    rmSync(stage, { recursive: true, force: true })
  }
}
