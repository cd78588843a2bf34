/** `npm run test:suite -- NAME [ARGUMENT…]`: runs a suite that sets up its own browsers, compilers or machines. */
import { spawnSync } from 'node:child_process'

/** The older npm script of each suite is `test:NAME`. It builds what the suite needs. */
const SUITES: Readonly<Record<string, string>> = {
  programs: 'third-party programs in C, C++ and Fortran give their native output',
  stock: "the README's commands work with each Node and npm, without build tools",
  tutorial: 'the tutorial works word for word',
  tab: 'the browser tab works in Chromium and Firefox',
  windows: 'the installer, the app and the command work under Wine',
  arm: 'an ARM64 volunteer under qemu agrees with x64 volunteers',
  escape: 'no hostile task or runner leaves the sandbox',
  cgroup: 'the limits of cgroup v2 hold',
  faults: 'two jobs finish correctly while agents are killed, stopped and paused',
}

const [name = '', ...args] = process.argv.slice(2)
if (!Object.hasOwn(SUITES, name)) {
  const list = Object.entries(SUITES).map(([suite, claim]) => `  ${suite.padEnd(10)}${claim}\n`)
  process.stderr.write(`Usage: npm run test:suite -- NAME [ARGUMENT…]\n\n${list.join('')}`)
  process.exit(2)
}
const { status } = spawnSync('npm', ['run', `test:${name}`, '--', ...args], { stdio: 'inherit' })
process.exitCode = status ?? 1
