/**
 * `npm run check [-- COMMIT]`: the linter, the types, and the tests of the packages that have changed since that commit. The
 * default is the commit at which this branch left main.
 */
import { spawnSync } from 'node:child_process'
import { runTurbo } from './turbo.ts'

const fork = spawnSync('git', ['merge-base', 'HEAD', 'main'], { encoding: 'utf8' }).stdout?.trim()
const base = process.argv[2] ?? (fork || 'HEAD')

const build = spawnSync(process.execPath, ['scripts/build.ts', '--quiet'], {
  stdio: 'inherit',
  env: { ...process.env, ASKEE_NATIVE: 'skip' },
})
process.exitCode =
  (build.status ?? 1) ||
  (await runTurbo(['lint', 'typecheck', '--filter=//', '--concurrency=2'])) ||
  (await runTurbo(['test', `--filter=[${base}]`]))
if (process.exitCode === 0)
  console.log(`Only the tests of the packages changed since ${base} have run. npm test covers the others.`)
