import type { Command } from 'commander'
import { expect, it } from 'vitest'
import { loadProgram } from '../src/load-program.ts'
import { createProgram } from '../src/program.ts'

const nameOf = (command: Command): string => command.name()

function describeTree(command: Command | undefined): unknown {
  return (
    command && [command.name(), command.options.map(({ flags }) => flags), command.commands.map(describeTree)]
  )
}

it('loads each command without the others, and with the options that it has among them', async () => {
  const commands = createProgram().commands.filter((one) => !['completion', 'help'].includes(one.name()))
  for (const command of commands) {
    const name = command.name()
    const loaded = (await loadProgram(name)).commands
    expect(describeTree(loaded.find((one) => one.name() === name)), name).toEqual(describeTree(command))
    expect(loaded.map(nameOf), name).not.toContain(name === 'run' ? 'status' : 'run')
  }
})

it('loads no command for the version', async () => {
  expect((await loadProgram('--version')).commands).toEqual([])
})

it.each(['help', 'completion', 'stauts', '--help', undefined])('loads every command for %s', async (name) => {
  expect((await loadProgram(name)).commands.map(nameOf)).toEqual(createProgram().commands.map(nameOf))
})
