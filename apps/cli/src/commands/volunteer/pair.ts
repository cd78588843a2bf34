import { type ControlClient, describeAdmission, type PairingOfferView } from '@askee/client'
import { AskeeError, systemTimers } from '@askee/core'
import { type Command, Option } from 'commander'
import { makeCommandsPasteable, printHint, withNpxPrefix } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { confirm, isInteractive } from '../../terminal/prompt.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { describeProjectFragments } from '../project/fragments-note.ts'
import { readAdmissionMode } from '../project/volunteers-admit.ts'

interface PairOptions extends ClientOptions {
  name?: string
  example?: boolean
}

const POLL_PERIOD = 300
const MAX_LONG_CODES = 4

export function createPairCommand(): Command {
  return createClientCommand('pair')
    .description('add your other computer: show a short code to type there, and wait until it has agreed')
    .option(
      '--name <text>',
      'the name under which this computer asks (default: that of your last invitation, or the host name)',
    )
    .addOption(new Option('--example', 'then run an example job; a terminal offers it').conflicts('json'))
    .action(pair)
}

async function pair(options: PairOptions): Promise<void> {
  const client = createClient(options)
  const offer = await client.startPairing({ name: options.name })
  if (options.json === true) return printJson(offer)
  if ((await readAdmissionMode(client)) === 'anyone')
    printNote(makeCommandsPasteable(`warning: ${describeAdmission('anyone')}`))
  printNote(`${describeProjectFragments()}\n`)
  printOffer(offer)
  const name = await waitForComputer(client, offer)
  printToStdout(`"${name}" has joined.`)
  if (options.example ?? (isInteractive() && (await confirm('Run an example job now?'))))
    await runExample(client, name)
  printHint(
    '\nTo write a program of your own: askee new c my-task\nTo see or remove your computers: askee volunteers',
  )
}

function printOffer({ code, longCodes, name }: PairingOfferView): void {
  printNote('On your other computer, in the same network, run:\n')
  printToStdout(withNpxPrefix(`  askee join ${code}`))
  printNote(
    `\nOr enter the code in its window, under "Add my other computer". It will say that "${escapeTerminalText(name ?? '')}" asks. The code admits one computer within an hour. Keep it secret: that computer can read your jobs.`,
  )
  if (longCodes.length > 0) printNote('If this computer is not found, use a long code:')
  for (const long of longCodes.slice(0, MAX_LONG_CODES)) printNote(`  ${long}`)
}

/** Returns the name of the computer that has joined. */
async function waitForComputer(client: ControlClient, { code }: PairingOfferView): Promise<string> {
  let isInterrupted = false
  const interrupt = (): void => {
    isInterrupted = true
  }
  process.once('SIGINT', interrupt)
  printNote('\nWaiting for the other computer. Ctrl-C ends the code.')
  try {
    for (let previous = 'waiting'; !isInterrupted; await systemTimers.sleep(POLL_PERIOD)) {
      const { offer } = await client.pairing()
      if (offer?.code !== code || offer.state === 'ended')
        throw new AskeeError(
          'pairing/ended',
          'the code has expired or was replaced. For a new one: askee pair',
        )
      if (offer.state === 'joined')
        return escapeTerminalText(offer.computer?.name ?? offer.computer?.node ?? '')
      if (offer.state !== previous) printNote('The code was entered. Agree to the terms there.')
      previous = offer.state
    }
  } finally {
    process.off('SIGINT', interrupt)
  }
  await client.cancelPairing()
  throw new AskeeError('pairing/ended', 'the code no longer works')
}

async function runExample(client: ControlClient, name: string): Promise<void> {
  const { id } = await client.startExampleJob({})
  printNote(
    withNpxPrefix(
      `Counting the primes below 100 million. "${name}" waits until it is idle. To start at once, run there: askee resume --for 10m`,
    ),
  )
  while ((await client.job(id)).state === 'running') await systemTimers.sleep(POLL_PERIOD)
  const { tasks, collected, failed, log, names } = await client.job(id)
  if (tasks === 0 || collected - failed < tasks)
    throw new AskeeError('job/failed', `the example failed:\n${log}`)
  let total = 0
  for (const [campaign, ranges] of Object.entries(names))
    for (const [index, range] of Object.entries(ranges)) {
      const { files } = await client.resultPreview(campaign, Number(index))
      printToStdout(`  ${range}: ${escapeTerminalText(files[0]?.text ?? '')} primes`)
      total += Number(files[0]?.text)
    }
  printToStdout(`There are ${total} primes below 100 million.`)
}
