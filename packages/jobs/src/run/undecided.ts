import type { CampaignOverviewView } from '@askee/client'
import { shellQuote } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'
import { formatUndecidedReasons } from '../campaign/advice.ts'
import { type Emit, note } from '../events.ts'

/** Explains why tasks of an ended campaign have no result. `names` has their names by index. */
export function reportUndecided(
  tasks: CampaignOverviewView['tasks'],
  names: ReadonlyMap<number, string>,
  context: Parameters<typeof formatUndecidedReasons>[1],
  emit: Emit,
): void {
  const nameOf = (index: number): string => escapeTerminalText(names.get(index) ?? '')
  for (const line of formatUndecidedReasons(tasks, context, nameOf)) emit(note('undecided', line.trim()))
  const late = tasks.find(({ failure }) => failure?.cause === 'time')
  if (late === undefined) return
  const option = `--local --task ${shellQuote(nameOf(late.index))}`
  emit(note('advice', `To see what a task writes before its time ends, add: ${option}`))
}
