import { execFileSync } from 'node:child_process'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createShrinkwrap } from '../../../scripts/third-party.ts'
import { nodePackage } from '../bin/node-package.js'

const SOURCE = new URL('../bin/askee.js', import.meta.url)
const firstLine = readFileSync(SOURCE, 'utf8').split('\n')[0] ?? ''
const ARGS = ['run', 'two words', '', '$HOME']

describe.skipIf(process.platform === 'win32')('the shebang line of askee.js', () => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'askee first line ')))
  const script = join(folder, 'askee/lib/apps/cli/bin/askee.js')
  const link = join(folder, 'link')
  const output = (file: string, ...args: string[]) =>
    execFileSync(file, args, { encoding: 'utf8' }).split('\n').slice(0, -1)
  beforeAll(() => {
    const { name, program } = nodePackage('darwin', 'arm64')
    const node = join(folder, 'askee/node_modules', name, program)
    mkdirSync(dirname(node), { recursive: true })
    writeFileSync(node, `#!/bin/sh\nprintf '%s\\n' "$PPID" "$@"\n`, { mode: 0o755 })
    cpSync(SOURCE, script)
    symlinkSync(script, link)
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  it('CLI-1 runs the command with the Node that npm installed', () => {
    expect(output(link, ...ARGS)).toEqual([String(process.pid), '--disable-sigusr1', script, ...ARGS])
  })

  it('CLI-1 starts the Node that npm installed, even when the line is split into arguments as on macOS', () => {
    const [interpreter = '', ...words] = firstLine
      .slice(2)
      .replace(/#.*/, '')
      .split(/[ \t]+/)
    expect(output(interpreter, ...words, link, ...ARGS)).toEqual([
      String(process.pid),
      '--disable-sigusr1',
      script,
      ...ARGS,
    ])
  })

  it('CLI-1 resolves to the command node in the wrapper script that npm generates for Git Bash', () => {
    const [, assignment, program] = /^#!\/usr\/bin\/env -S ([^ =]+=[^ =]+ )(\S+)$/.exec(firstLine) ?? []
    expect(output('bash', '--posix', '-c', `printf '%s\\n' ${assignment}${program}`)).toEqual(['node'])
  })
})

it.each([
  ['darwin', 'arm64'],
  ['darwin', 'x64'],
  ['linux', 'arm64'],
  ['linux', 'x64'],
  ['win32', 'x64'],
])('CLI-1 looks for the Node package that npm installs on %s-%s', (os, cpu) => {
  const { packages } = JSON.parse(
    readFileSync(new URL('../../../package-lock.json', import.meta.url), 'utf8'),
  )
  const { name, program } = nodePackage(os, cpu)
  expect(packages['apps/cli'].optionalDependencies).toHaveProperty(name)
  expect(createShrinkwrap({})).toMatchObject({
    packages: { [`node_modules/${name}`]: { os, cpu, bin: { node: program } } },
  })
})
