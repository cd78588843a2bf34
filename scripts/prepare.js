/**
 * The `prepare` hook. For `npm install -g git+…`, it packs `askee` in npm's clone and installs that tarball. For
 * `npm install askee@git+…` in a project, it unpacks the tarball in the clone, where the root package's `exports` finds it.
 *
 * The workspace package has no command of its own, because `npx askee` in a checkout would then install the whole
 * checkout. This file is plain JavaScript because npm runs it with the system's Node, before anything is installed.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

const TARBALL = 'dist/askee.tgz'
const { npm_package_resolved: packed, npm_config_global: isGlobal, npm_execpath: npm = '' } = process.env

const isGitInstall = packed !== undefined && (isGlobal === 'true' || packed.includes('git-clone'))

// The tarball exists when npm runs this hook for the second time in its clone.
if (isGitInstall && !existsSync(TARBALL)) {
  run([
    'ci',
    '--no-global',
    '--no-install-links',
    '--include=dev',
    '--include=optional',
    '--no-audit',
    '--no-fund',
  ])
  run(['run', 'pack', '--no-global', '--', TARBALL])
  if (isGlobal === 'true') run(['install', '--global', `./${TARBALL}`])
  else (await import('tar')).extract({ file: TARBALL, cwd: 'dist', sync: true })
}

/** @param {string[]} args */
function run(args) {
  // Do not pass this package's npm variables to the nested npm, which rejects --allow-scripts inside a project.
  const own = Object.entries(process.env).filter(
    ([name]) => !/^npm_(package_|config_allow_scripts$)/.test(name),
  )
  const { status } = spawnSync(process.execPath, [npm, ...args], {
    stdio: 'inherit',
    env: Object.fromEntries(own),
  })
  if (status !== 0) process.exit(1)
}
