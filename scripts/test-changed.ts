/**
 * Tests each package whose sources or dependencies have changed since its tests last passed. The build tool turbo tracks these
 * changes (`turbo.json`). It is downloaded on first use, because it takes 29 MB and only contributors need it.
 */
import { spawnSync } from 'node:child_process'

const TURBO = 'turbo@2.11.14'

const { status } = spawnSync(
  'npx',
  ['--yes', TURBO, 'run', 'test', '--output-logs=new-only', ...process.argv.slice(2)],
  {
    stdio: 'inherit',
    shell: process.platform === 'win32',
    env: { ...process.env, TURBO_TELEMETRY_DISABLED: '1', TURBO_GLOBAL_WARNING_DISABLED: '1' },
  },
)
process.exit(status ?? 1)
