import { types } from 'node:util'
import type { ControlClient } from '@askee/client'
import type { Command } from 'commander'
import { printHint } from '../terminal/hints.ts'
import { confirm, isInteractive } from '../terminal/prompt.ts'
import { isAgentRunning, startInBackground } from './process.ts'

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
  if (await isAgentRunning(client)) return
  if (!(await confirm(`Askee is not running${isDefault ? '' : ` in ${data}`}. Start it in the background?`)))
    return
  await startInBackground(client, data)
  printHint('Askee runs in the background. To end it: askee stop\n')
}
