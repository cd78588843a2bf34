/** `npm run test:suite -- NAME [ARGUMENT…]`: runs a suite that sets up its own browsers, compilers or machines. */
import { spawnSync } from 'node:child_process'

/** Each suite but `mac` has the older npm script `test:NAME`. It builds what the suite needs. */
const SUITES: Readonly<Record<string, string>> = {
  programs: 'third-party programs in C, C++ and Fortran give their native output',
  stock: "the README's commands work with each Node and npm, without build tools",
  tutorial: 'the tutorial works word for word',
  tab: 'the browser tab works in Chromium and Firefox',
  windows: 'the installer, the app and the command work under Wine',
  mac: "the quick tests pass with a Mac's loopback and temporary folder, imitated on Linux",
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
const command = name === 'mac' ? ['sh', 'test/mac/run.sh'] : ['npm', 'run', `test:${name}`, '--']
const [file = '', ...first] = command
const { status } = spawnSync(file, [...first, ...args], { stdio: 'inherit' })
process.exitCode = status ?? 1
