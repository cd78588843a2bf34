/**
 * npm calls this in a clone that it made for `npm install -g git+…`: makes the package `askee` and installs that. The clone's own package
 * has no command: in a checkout, `npx askee` would install the whole checkout to find it. npm runs this by the system's Node, with nothing
 * installed, so it is plain JavaScript. After `npm ci` there is nothing to do.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

const TARBALL = 'dist/askee.tgz'
const { npm_package_resolved: packed, npm_config_global: isGlobal, npm_execpath: npm = '' } = process.env

// npm prepares its clone twice.
if (packed !== undefined && isGlobal === 'true' && !existsSync(TARBALL)) {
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
  run(['install', '--global', `./${TARBALL}`])
}

/** @param {string[]} args */
function run(args) {
  // What npm says of this package is not meant for the npm that is called here, which refuses --allow-scripts in a project.
  const own = Object.entries(process.env).filter(
    ([name]) => !/^npm_(package_|config_allow_scripts$)/.test(name),
  )
  const { status } = spawnSync(process.execPath, [npm, ...args], {
    stdio: 'inherit',
    env: Object.fromEntries(own),
  })
  if (status !== 0) process.exit(1)
}
