import { types } from 'node:util'
import { type ControlClient, findAgentProcess } from '@askee/client'
import type { Command } from 'commander'
import { printHint } from '../terminal/hints.ts'
import { printNote } from '../terminal/output.ts'
import { confirm, isInteractive } from '../terminal/prompt.ts'
import { findOtherOwner } from './owner.ts'
import { isAgentRunningOnceSettled, startInBackground } from './process.ts'
import { formatOptions, readSavedOptions } from './saved-options.ts'

/** The commands that work without an agent, or manage it themselves. */
const WITHOUT_OFFER: ReadonlySet<string> = new Set(
  'doctor interference leave lend profile self-test serve simulate start stop update'.split(' '),
)

let isEnabled = false
let offer: Promise<void> | undefined

/** Lets the program's commands offer to start the agent. The TypeScript API shares their clients, and must never ask. */
export function enableStartOffer(program: Command): void {
  program.hook('preSubcommand', (_, command) => {
    isEnabled = isInteractive() && !WITHOUT_OFFER.has(command.name())
  })
}

/** Wraps a client, so that the command's first request offers to start a missing agent. If the user declines, it fails as usual. */
export function withStartOffer(client: ControlClient, data: string, isDefault: boolean): ControlClient {
  if (!isEnabled) return client
  const offerOnce = () => (offer ??= offerToStart(client, data, isDefault))
  const wrap = (method: (...args: unknown[]) => AsyncIterable<unknown>) =>
    types.isGeneratorFunction(method as unknown)
      ? async function* (...args: unknown[]) {
          await offerOnce()
          return yield* method(...args)
        }
      : (...args: unknown[]) => offerOnce().then(() => method(...args))
  return {
    ...client,
    ...Object.fromEntries(Object.entries(client).map(([name, method]) => [name, wrap(method)])),
  }
}

async function offerToStart(client: ControlClient, data: string, isDefault: boolean): Promise<void> {
  if (await isAgentRunningOnceSettled(client, data)) return
  // The request explains an agent that exists. Root cannot become the owner here, because the command may need its rights.
  if (findAgentProcess(data)?.isVerified || findOtherOwner(data) !== undefined) return
  const saved = formatOptions(readSavedOptions(data))
  if (!(await confirm(`Askee is not running${isDefault ? '' : ` in ${data}`}. Start it in the background?`)))
    return
  await startInBackground(client, data)
  if (saved.length > 0) printNote(`Saved options: ${saved.join(' ')}`)
  printHint('Askee runs in the background. To end it: askee stop\n')
}
