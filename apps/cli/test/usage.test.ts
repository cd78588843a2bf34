import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { createInterruptedError } from '../../../packages/simulator/src/scenarios/revoke/report.ts'
import { isJsonOutputRequested } from '../src/arguments.ts'
import { withInheritedOptions } from '../src/terminal/hints.ts'
import { withLocalQuotes } from './quotes.ts'

const MAIN = fileURLToPath(new URL('../bin/askee.js', import.meta.url))

describe('an invalid command line', () => {
  it('CLI-1 prints a usage error as one JSON value with --json', () => {
    const args = ['consent', 'grant', '--kinds', 'wrongkind', '--json']
    const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args], { encoding: 'utf8' })
    expect([status, JSON.parse(stdout)]).toEqual([
      2,
      { error: { code: 'cli/usage', message: expect.stringContaining('wrongkind') } },
    ])
    expect(stderr).toContain('wrongkind')
    expect(stderr).toContain('(askee consent grant --help shows how it is used)')
  })

  it('CLI-1 indents the continuation lines of an error and escapes control characters', () => {
    const { stderr } = spawnSync(process.execPath, [MAIN, 'status', '--data', '/a\n\u001b[2J'], {
      encoding: 'utf8',
    })
    // Windows names a pipe first, and the folder only in the suggested command, which cannot hold a line break.
    const text = stderr.replace(/\\\\\.\\pipe.*--data "/, '')
    const start = `askee: client/unreachable: no agent answers at /a${process.platform === 'win32' ? '?' : '\n  '}\\u{1b}[2J`
    expect(text.slice(0, start.length)).toBe(start)
  })

  it('CLI-1 suggests ./ for a file name that looks like an option', () => {
    const cwd = mkdtempSync(join(tmpdir(), 'askee-call-'))
    writeFileSync(join(cwd, '-a b.csv'), '')
    const args = [MAIN, 'run', 'task.wasm', '--each', 'a.csv', '-a b.csv']
    const { status, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' })
    rmSync(cwd, { recursive: true })
    expect([status, stderr]).toEqual([2, expect.stringContaining('If you mean the file, write ./-a b.csv')])
  })

  it('CLI-1 is not reported as JSON if --json comes after the -- separator', () => {
    expect(isJsonOutputRequested(['node', 'askee', 'status', '--json'])).toBe(true)
    expect(isJsonOutputRequested(['node', 'askee', 'status', '--', '--json'])).toBe(false)
  })
})

describe('a command that an error suggests', () => {
  it('CLI-1 inherits --data from the current command line', () => {
    const text = 'Start it with: askee agent. Or: askee data accept-restored, or askee audit accept'
    expect(withInheritedOptions(text, ['askee', 'status'])).toBe(text)
    expect(withInheritedOptions(text, ['askee', 'status', '--data', '/a b'])).toBe(
      withLocalQuotes(
        "Start it with: askee agent --data '/a b'. Or: askee data accept-restored --data '/a b', or askee audit accept --data '/a b'",
      ),
    )
    expect(withInheritedOptions('Open it with: askee join LINK', ['askee', 'why', '--data', '/a'])).toBe(
      'Open it with: askee join --data /a LINK',
    )
    expect(withInheritedOptions('askee agent', ['askee', 'status', '--data=/a'])).toBe(
      'askee agent --data /a',
    )
    // This command does not accept --control.
    expect(withInheritedOptions('askee data accept-restored', ['--control', '/s', '--data', '/a'])).toBe(
      'askee data accept-restored --data /a',
    )
  })
})

describe('a simulation that is interrupted', () => {
  it('CON-5 reports the completed rounds without a verdict', () => {
    const round = {
      worker: 'a',
      killMs: 12,
      meshMs: 900,
      eraseMs: 30,
      filesBefore: 3,
      filesAfter: 0,
      traces: 0,
      processesBefore: 1,
      processesAfter: 0,
      acceptedBefore: 8,
      isRecorded: true,
    }
    expect(createInterruptedError([round, { ...round, killMs: 20 }], 50)).toMatchObject({
      code: 'simulate/interrupted',
      message: expect.stringMatching(/after 2 of 50 .*12 ms \(median\), 20 ms at most; .* 900 ms at most/),
    })
    expect(createInterruptedError([], 50).message).toMatch(/after 0 of 50 /)
  })
})

it('SIM-2 a virtual simulation warns if too few nodes are honest', () => {
  const args = [
    'simulate',
    '--virtual',
    '--nodes',
    '3',
    '--faulty',
    '2',
    '--faults',
    'slow',
    '--hours',
    '0.01',
  ]
  const { stderr } = spawnSync(process.execPath, [MAIN, ...args], { encoding: 'utf8' })
  expect(stderr).toContain('only 1 of 3 computers are honest')
})

it.each([
  ['--scenario day --seed 2 --nodes 3', ['--nodes has no effect with --scenario day']],
  ['--virtual --nodes 3 --hours 0.01 --faults slow', ['--faults has no effect without --faulty']],
  ['--virtual --nodes 4 --hours 0.01 --faults slow --faulty 1', []],
])('warns of the options that simulate %s ignores', (args, warnings) => {
  const { status, stderr } = spawnSync(process.execPath, [MAIN, 'simulate', ...args.split(' ')], {
    encoding: 'utf8',
  })
  expect(stderr.match(/(?<=warning: ).*/g) ?? []).toEqual(warnings)
  expect(status).toBe(0)
})
