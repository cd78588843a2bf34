import { readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { expect, it, onTestFinished, vi } from 'vitest'
import { COMMAND_LIST, renderCommandList } from '../../../scripts/command-hints.ts'
import { createProgram } from '../src/program.ts'
import { withInheritedOptions, withNpxPrefix } from '../src/terminal/hints.ts'
import { withLocalQuotes } from './quotes.ts'

/**
 * Commands that inherit no options when a message suggests them. They are meant for another machine or directory, or messages
 * only mention them by name.
 */
const INHERIT_NOTHING = [
  'run',
  'fleet join',
  'fleet policy',
  'recovery keep-for',
  'recovery restore',
  'trust verify',
]

function leaves(command: Command, path: string[] = []): [string, Command][] {
  if (command.commands.length === 0) return [[path.join(' '), command]]
  return command.commands.flatMap((inner) => leaves(inner, [...path, inner.name()]))
}

it('CLI-1 the list of suggested commands matches the command tree', () => {
  const remedy = 'the list is outdated; run: npx node scripts/command-reference.ts'
  expect(readFileSync(COMMAND_LIST, 'utf8'), remedy).toBe(renderCommandList())
})

it.each(['build make', 'cc -O2', 'c++ a.cpp', 'f77.', 'fc', 'jobs', 'keys root create', '--help'])(
  'CLI-1 the suggestion askee %s gets the prefix npx',
  (command) => expect(withNpxPrefix(`use askee ${command}`, 'askee')).toBe(`use npx askee ${command}`),
)

it.each([
  'askee is',
  'askee builds',
  'askee c',
  'askee build-farm',
  'askee fc2',
  '/opt/askee cc',
  'my-askee build',
])('CLI-1 the text %s gets no prefix', (text) => expect(withNpxPrefix(text, 'askee')).toBe(text))

it('CLI-1 every suggested command inherits --data, --control and --host if and only if it accepts them', () => {
  const argv = ['--data', 'D', '--control', 'C', '--host', 'H']
  const commands = leaves(createProgram()).filter(([name]) => !INHERIT_NOTHING.includes(name))
  const expected = commands.map(([name, { options }]) => {
    const has = (flag: string): boolean => options.some(({ long }) => long === flag)
    return `askee ${name}${has('--data') ? ' --data D' : ''}${has('--control') ? ' --control C' : ''}${has('--host') ? ' --host H' : ''}`
  })
  expect(commands.map(([name]) => withInheritedOptions(`askee ${name}`, argv))).toEqual(expected)
})

it.each([
  ['an option that it already has', 'askee agent --data /new', ['--data', '/old']],
  ["a program's own arguments", 'askee agent', ['run', 'p.wasm', '--', '--data', 'x']],
  ['options when it is for another machine', 'theirs: askee status --id', ['--data', '/a']],
  ['options when it is part of a path', '/opt/askee agent is missing', ['--data', '/a']],
])('CLI-1 a suggested command does not inherit %s', (_what, text, argv) => {
  expect(withInheritedOptions(text, argv)).toBe(text)
})

it('CLI-1 a suggested command inherits the last --data value, even if it contains dollar signs', () => {
  expect(withInheritedOptions('askee why', ['--data', '/a', '--data=/$&b'])).toBe(
    withLocalQuotes("askee why --data '/$&b'"),
  )
})

it('CLI-1 a suggested command that needs encrypted keys inherits the options that unlock those keys', () => {
  const argv = ['--device-key', 'passphrase', '--device-passphrase-file', 'p']
  expect(withInheritedOptions('askee authority lists ca', argv)).toBe(
    `askee authority lists ${argv.join(' ')} ca`,
  )
})

it('OPS-9 a suggested command names no credential of a systemd unit, which is gone once the unit stops', () => {
  vi.stubEnv('CREDENTIALS_DIRECTORY', '/run/credentials/askee-machine.service')
  onTestFinished(() => void vi.unstubAllEnvs())
  const argv = ['agent', '--passphrase-file', '/run/credentials/askee-machine.service/passphrase']
  expect(withInheritedOptions('askee data repair', argv)).toBe('askee data repair --passphrase-file FILE')
})
