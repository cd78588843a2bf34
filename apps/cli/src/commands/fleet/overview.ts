import type { MachineStatus } from '@askee/agent/fleet'
import { shellQuote, systemClock } from '@askee/core'
import { formatCount, formatLocalTime, shortNodeId } from '@askee/core/text'
import { Command } from 'commander'
import {
  escapeTerminalText,
  type JsonOption,
  printJson,
  printNote,
  printToStdout,
} from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { JSON_OPTION } from '../options.ts'

export function createFleetMachinesCommand(): Command {
  return new Command('machines')
    .description('list the computers: which are working, and where each departs from the policy')
    .argument('<directory>', 'directory of the fleet')
    .option(...JSON_OPTION)
    .action(async (directory: string, options: JsonOption) => {
      const { assessMachine, listFleetExpiries, openFleetFolder } = await import('@askee/agent/fleet')
      const fleet = openFleetFolder(directory)
      const policy = fleet.policy()?.policy
      const alert = fleet.alert()?.alert
      const { compare } = new Intl.Collator('en', { numeric: true })
      const machines = fleet
        .machines()
        .map((machine) => assessMachine(machine, policy, systemClock.now(), alert))
        .sort((a, b) => compare(nameOf(a), nameOf(b)))
      for (const text of await listFleetExpiries(directory, systemClock.now()))
        printNote(`warning: ${escapeTerminalText(text)}`)
      if (options.json === true) return printJson(machines)
      if (machines.length === 0) return printToStdout('No computer has joined yet.')
      printToStdout(formatMachines(machines))
      // A machine's report cannot know where the fleet's directory is.
      const summary = summarizeMachines(machines)
        .join('\n')
        .replace(/(?<=askee fleet \w+ )DIRECTORY\b/g, () => shellQuote(directory))
      printNote(`\n${summary}`)
    })
}

function nameOf({ report }: MachineStatus): string {
  return report?.host ?? '?'
}

export function formatMachines(machines: readonly MachineStatus[]): string {
  return formatTable(
    ['computer', 'id', 'seen', 'version', 'state', 'why', 'policy', 'tasks', 'departures'],
    machines.map((machine) => {
      const { node, seen, report, state, departures } = machine
      const present = ['offline', 'removed', 'left', 'cloned'].includes(state) ? null : report
      return [
        nameOf(machine),
        shortNodeId(node),
        seen === null ? 'never' : formatLocalTime(seen),
        report?.version ?? '?',
        state,
        present?.reason ?? '',
        String(report?.policy ?? 0),
        String(present?.tasks || ''),
        String(departures.length || ''),
      ].map(escapeTerminalText)
    }),
  )
}

/** Lists each departure once, with its machines, and ends with the number of machines in each state. */
export function summarizeMachines(machines: readonly MachineStatus[]): string[] {
  const all = machines.flatMap((machine) =>
    machine.departures.map((text) => ({ text, name: `${nameOf(machine)} (${shortNodeId(machine.node)})` })),
  )
  const lines = [...Map.groupBy(all, ({ text }) => text)].map(
    ([text, group]) => `${group.map(({ name }) => name).join(', ')}: ${text}`,
  )
  const byState = new Map([['working', []], ...Map.groupBy(machines, ({ state }) => state)])
  const counts = [...byState].map(([state, { length }]) => `${length} ${state}`)
  const departing = machines.filter(({ departures }) => departures.length > 0).length
  const total = `${formatCount(machines.length, 'computer')}: ${counts.join(', ')}; ${formatCount(departing, 'departs', 'depart')} from the policy`
  return [...lines, total].map(escapeTerminalText)
}
