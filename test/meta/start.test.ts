import { type SpawnSyncReturns, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { nodePackage } from '../../apps/cli/bin/node-package.js'

const OLD_NODE = `--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'20.1.0'})`
const { name, program } = nodePackage(process.platform, process.arch)
const INSTALLED = join('node_modules', name, program)

describe('the launcher of npm scripts', () => {
  let cwd: string
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(cwd, file)), { recursive: true })
    writeFileSync(join(cwd, file), text, { mode: 0o755 })
  }
  const start = (...flags: string[]): SpawnSyncReturns<string> =>
    spawnSync(process.execPath, [...flags, 'scripts/start.js', 'probe.ts', 'a b'], { cwd, encoding: 'utf8' })

  beforeEach(() => {
    cwd = realpathSync.native(mkdtempSync(join(tmpdir(), 'askee start ')))
    for (const path of ['package.json', 'scripts/start.js', 'scripts/find-node.js', 'apps/cli/bin'])
      cpSync(path, join(cwd, path), { recursive: true })
    write(
      'probe.ts',
      'if (import.meta.main) console.log(process.execPath, ...process.argv.slice(2)); process.exitCode = 7',
    )
  })
  afterEach(() => rmSync(cwd, { recursive: true, maxRetries: 5 }))

  it('OPS-6 runs a script on the installed Node', () => {
    cpSync(process.execPath, join(cwd, INSTALLED))
    write(`node_modules/${name}/package.json`, '{}')
    expect(start(OLD_NODE)).toMatchObject({ status: 7, stdout: `${join(cwd, INSTALLED)} a b\n` })
    expect(existsSync(join(cwd, 'node_modules/.bin/node'))).toBe(process.platform !== 'win32')
  })

  it('OPS-6 uses a recent Node of the system if npm installed none', () => {
    mkdirSync(join(cwd, 'node_modules'))
    expect(start()).toMatchObject({ status: 7, stdout: `${process.execPath} a b\n` })
  })

  it('OPS-6 names the Node to install if the installed one cannot run', () => {
    write(INSTALLED, '#!/bin/sh\nexit 1')
    expect(start(OLD_NODE)).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/^Install Node 26.*\n$/),
    })
    expect(existsSync(join(cwd, 'node_modules/.bin/node'))).toBe(false)
  })

  it('OPS-6 names the library that the installed Node lacks', ({ skip }) => {
    if (process.platform !== 'linux') skip('only for Linux')
    write(INSTALLED, '#!/bin/sh\necho "error while loading shared libraries: libatomic.so.1" >&2; exit 127')
    expect(start(OLD_NODE)).toMatchObject({ status: 1, stderr: expect.stringContaining('libatomic1') })
  })

  it('OPS-6 asks for npm ci in a fresh clone', () => {
    expect(start()).toMatchObject({ status: 1, stderr: expect.stringMatching(/^.*npm ci.\n$/) })
  })
})
