import type { RevocationResultView } from '@askee/client'
import { Command } from 'commander'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { createClientFromOptions } from '../options.ts'
import { formatLocalTime } from '../why.ts'
import { type AgentClientOptions, addAgentClientOptions } from './options.ts'

interface ReasonOptions extends AgentClientOptions {
  reason: string
}

export function createConsentRevokeCommand(): Command {
  return addAgentClientOptions(new Command('revoke'))
    .description('end a consent now: kill its work, erase its data and tell the mesh')
    .argument('[consent]', 'its id, or a prefix of it')
    .option('--all', 'every consent that you ever granted on this machine')
    .option('--reason <text>', 'kept in the history on this machine, never sent', 'no longer wanted')
    .action(async (id: string | undefined, options: ReasonOptions & { all?: boolean }) => {
      if ((id === undefined) === (options.all !== true)) throw usageError('give a consent, or --all')
      const client = createClientFromOptions(options)
      const revoked = await withDelayNote(
        id === undefined ? client.revokeAll(options.reason) : client.revoke(id, options.reason),
      )
      if (options.json === true) printJson(revoked)
      else printToStdout(formatRevocation(revoked))
    })
}

export function createConsentSuspendCommand(): Command {
  return addAgentClientOptions(new Command('suspend'))
    .description('stop all work under a consent until you resume it')
    .argument('<consent>', 'its id, or a prefix of it')
    .option('--reason <text>', 'kept in the history on this machine', 'suspended by its owner')
    .action(async (id: string, options: ReasonOptions) => {
      const consent = await withDelayNote(createClientFromOptions(options).suspend(id, options.reason))
      if (options.json === true) printJson(consent)
      else {
        printToStdout(`suspended (consent ${consent.id})`)
        printNote(
          makeCommandsPasteable(
            'Its tasks were stopped and run again after askee consent resume, unless others finish them first. Campaigns without other volunteers wait until their deadline or the end of this consent.',
          ),
        )
      }
    })
}

/** `askee consent refuse`: declines an invitation permanently, so that no consent can be granted for it. */
export function createRefuseCommand(): Command {
  return addAgentClientOptions(new Command('refuse'))
    .description(
      'refuse an invitation for good (consent list --all shows them); the requester can sign a new one',
    )
    .argument('<consent>', 'its id, or a prefix of it')
    .option('--reason <text>', 'kept in the history on this machine, never sent', 'declined')
    .action(async (id: string, options: ReasonOptions) => {
      const consent = await createClientFromOptions(options).refuseConsent(id, options.reason)
      if (options.json === true) printJson(consent)
      else printToStdout(`refused (consent ${consent.id})`)
    })
}

export function createConsentResumeCommand(): Command {
  return addAgentClientOptions(new Command('resume'))
    .description('allow work again under a suspended consent')
    .argument('<consent>', 'its id, or a prefix of it')
    .action(async (id: string, options: AgentClientOptions) => {
      const consent = await createClientFromOptions(options).resume(id)
      if (options.json === true) printJson(consent)
      else printToStdout(`resumed until ${formatLocalTime(consent.expires)} (consent ${consent.id})`)
    })
}

/** The delay before the user is told that tasks are still exiting. Only a busy machine takes this long. */
const DELAY_NOTE_AFTER_MS = 3_000

/** Awaits `ending`, and prints a note if it is slow. Tasks at idle priority can take long to exit under high load. */
async function withDelayNote<T>(ending: Promise<T>): Promise<T> {
  const timer = setTimeout(
    () => printNote('no new task starts under it; waiting for the last process to exit'),
    DELAY_NOTE_AFTER_MS,
  )
  try {
    return await ending
  } finally {
    clearTimeout(timer)
  }
}

export function formatRevocation({
  consents,
  stoppedTasks,
  killMs,
  eraseMs,
  erasedBlocks,
  sharedBlocks,
}: RevocationResultView): string {
  const lines = consents.map(({ id }) => `revoked (consent ${id})`)
  lines.push(
    killMs === null
      ? `nothing was running; ${formatCount(stoppedTasks, 'task was', 'tasks were')} waiting`
      : `${formatCount(stoppedTasks, 'task')} stopped, the last one killed after ${killMs.toFixed(1)} ms`,
    `${formatCount(erasedBlocks, 'block')} of data erased${sharedBlocks === 0 ? '' : `, ${formatCount(sharedBlocks, 'stays', 'stay')} for other consents`}; all done after ${eraseMs.toFixed(1)} ms`,
  )
  return lines.join('\n')
}
