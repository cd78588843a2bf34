import type { ControlClient } from '@askee/client'
import { errorText } from '@askee/core'
import { Option } from 'commander'
import { printNote } from '../../terminal/output.ts'
import { ask } from '../../terminal/prompt.ts'

export interface AgreementOptions {
  acceptTerms?: string
  stayAwake?: boolean
}

const QUESTION =
  'A sleeping computer does no work. Keep this one awake while it works on mains power? The screen may still turn off. [y/N] '

export function createStayAwakeOption(): Option {
  return new Option(
    '--stay-awake',
    'also set the rule that keeps this computer awake while it works on mains power',
  )
}

/** Sets the rule `stay awake` if the user wants it. Never rejects, because the consent has been granted already. */
export async function offerToStayAwake(client: ControlClient, options: AgreementOptions): Promise<void> {
  try {
    if (!(options.stayAwake ?? (options.acceptTerms === undefined && (await askToStayAwake(client))))) return
    await client.setRules({ stayAwake: true })
    printNote('It stays awake while it works on mains power. The rule "stay awake: no" ends that.')
  } catch (error) {
    printNote(`You agreed, but the rule "stay awake" could not be saved: ${errorText(error)}`)
  }
}

/** Asks only on a computer that somebody uses at a screen. Servers do not sleep. */
async function askToStayAwake(client: ControlClient): Promise<boolean> {
  if (typeof (await client.signals()).input !== 'number' || (await client.rules()).rules.stayAwake)
    return false
  return /^y(es)?$/i.test((await ask(QUESTION))?.trim() ?? '')
}
