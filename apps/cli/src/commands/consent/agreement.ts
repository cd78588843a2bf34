import type { ConsentPreviewView, ControlClient, VolunteerChoices } from '@askee/client'
import { consentRequiredError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote } from '../../terminal/output.ts'
import { askYes } from '../../terminal/prompt.ts'
import { describeBatteryRule } from './battery.ts'
import { describeEarlierChoices, excessLimitWarnings, restrictiveTermsWarnings } from './limits.ts'

/** The consent terms that the user is asked to accept. */
export interface ConsentPrompt
  extends Pick<ConsentPreviewView, 'text' | 'differences' | 'replaces' | 'remains'> {
  /** Warnings that are shown below the terms. */
  readonly notes: readonly string[]
  /** The message that is shown if the user declines. */
  readonly declined: string
}

const SEEN_AT_ONCE =
  'Once you agree, the project sees this computer in its list: its id, any name you gave it, and when it is online.'

/** Builds the consent text and notes to show for a stored invitation, applying any lower limits that the user chose. */
export async function buildConsentPrompt(
  client: ControlClient,
  id: string,
  choices: VolunteerChoices,
): Promise<ConsentPrompt> {
  const { text, differences, replaces, remains, lowered, domainConfirmed, processors } = await client.review(
    id,
    choices,
  )
  const { limits, domain, data } = await client.consent(id)
  const discover = makeCommandsPasteable(`askee discover ${domain}`)
  const unconfirmed = `Nothing confirms that ${domain} is theirs. Ask that domain: ${discover}`
  return {
    text,
    differences,
    replaces,
    remains,
    notes: [
      ...describeEarlierChoices(lowered ?? {}, choices),
      describeProcessors(processors),
      SEEN_AT_ONCE,
      ...(await describeBatteryRule(client)),
      ...(domain === null || domainConfirmed ? [] : [unconfirmed]),
      // A choice above the reviewed limit was capped by the offer.
      ...excessLimitWarnings(choices, limits),
      ...restrictiveTermsWarnings({ ...limits, data }),
    ],
    declined: `declined; nothing was granted. The offer stays open and can be granted later; to close it: ${makeCommandsPasteable(`askee consent refuse ${id}`)}`,
  }
}

function describeProcessors({ total, away, here }: NonNullable<ConsentPreviewView['processors']>): string {
  const present = here > 0 ? `, and up to ${here} while you are here` : ''
  const rules = makeCommandsPasteable('askee rules show')
  return `On this computer: up to ${away} of your ${formatCount(total, 'processor')}, while you are away${present}. Your rules decide: ${rules}`
}

/**
 * Prints the consent text and asks the user to agree, by typing yes or by passing the text's hash in `--accept-terms`.
 * @returns the hash of the accepted text, computed locally from what was printed
 * @throws AskeeError `cli/consent-required`
 */
export async function askForAgreement(question: ConsentPrompt, accepted?: string): Promise<string> {
  const { digestOfConsentText } = await import('@askee/consent')
  const { text, notes, differences, replaces = [], remains = [], declined } = question
  const hash = digestOfConsentText(text)
  printNote(`${text}\n`)
  printNote(`Hash of these terms: ${hash}\n`)
  // The summary at the top has scrolled away by now.
  if (process.stderr.isTTY) printNote(`In short (the full terms are above):\n${text.split('\n\n')[0]}`)
  for (const note of notes) printNote(note)
  for (const { field, before, after, effect } of differences ?? []) {
    printNote(
      `${effect === 'wider' ? 'MORE' : 'less'} than you last chose: ${field}: ${escapeTerminalText(before)} → ${escapeTerminalText(after)}`,
    )
  }
  if (replaces.length > 0) printNote('These terms replace what you allow this project now.')
  else if (remains.length > 0) {
    printNote(
      `What you allow now stays valid alongside these terms until you end it: ${makeCommandsPasteable('askee consent list')}`,
    )
  }
  printNote('')
  if (accepted !== undefined) {
    if (accepted === hash) return hash
    throw consentRequiredError(`--accept-terms names other terms: expected ${hash}, received ${accepted}`)
  }
  const noTerminal = consentRequiredError(
    `there is no terminal to ask for confirmation. Read the terms, then repeat with --accept-terms ${hash}`,
  )
  if (await askYes('Do you grant this? Type yes to grant, anything else to decline: ', noTerminal))
    return hash
  throw consentRequiredError(declined)
}
