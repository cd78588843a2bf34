/**
 * `npm run check [-- COMMIT]`: the linter, the types, and the tests that matter for the changes since that commit. The default
 * is the commit at which this branch left main.
 */
import { spawnSync } from 'node:child_process'
import { runTurbo } from './turbo.ts'

const fork = spawnSync('git', ['merge-base', 'HEAD', 'main'], { encoding: 'utf8' }).stdout?.trim()
const changed = `[${process.argv[2] ?? (fork || 'HEAD')}]`
const dependents = [`--filter=...${changed}`, `--filter=!${changed}`]

const build = spawnSync(process.execPath, ['scripts/build.ts', '--quiet'], {
  stdio: 'inherit',
  env: { ...process.env, ASKEE_NATIVE: 'skip' },
})
process.exitCode =
  (build.status ?? 1) ||
  (await runTurbo(['lint', 'typecheck', 'test:meta', '--filter=//', '--concurrency=2'])) ||
  (await runTurbo(['test', `--filter=${changed}`], { ASKEE_TEST_TIER: 'quick' })) ||
  (await runTurbo(['test', ...dependents], { ASKEE_TEST_TIER: 'instant' }))
if (process.exitCode === 0)
  console.log(
    `Only the quick tests of TypeScript packages changed since ${changed} have run. npm test covers the rest.`,
  )
