import type { ReasonCode } from '@askee/client'
import { explainReason, findByCode } from '@askee/dashboard/english'

const JOIN = 'Open it with: askee join LINK'
const RESUME = 'Continue with: askee resume'
const DOCTOR = 'Check it with: askee doctor'
const UPDATE = 'Update with: askee update'
const CORRECT_CLOCK = 'If the date is wrong, correct the clock instead.'

/** Stands for `consent/expired` when the list of expiries follows, which names the remedy for each consent. */
export const LISTED_EXPIRY = 'consent/listed-expiry'

/** The commands that take the place of the window's buttons. */
const REMEDIES = {
  'consent/none': 'Open an invitation with: askee join LINK',
  'consent/expired': `To go on helping: askee consent renew ID. With no renewal left, open a new invitation. ${CORRECT_CLOCK} See the ids with: askee consent list`,
  'consent/suspended': 'Resume one with: askee consent resume ID. See them with: askee consent list',
  'stop/paranoid': 'End that paranoid mode with: askee keys paranoid leave',
  'person/paused': RESUME,
  'person/finishing': RESUME,
  'person/finished': RESUME,
  'person/run-anyway': 'End that with: askee resume',
  'safety/log-held': 'Answer its alarm with: askee alarms',
  'rules/traffic-cap': 'See the cap with: askee rules show',
  'rules/hours': 'See the hours with: askee rules show',
  'rules/user-active': 'Work now with: askee resume --for 30m',
  'rules/input-unknown': 'Allow work anyway with the rule: here: quiet',
  'work/uncovered': JOIN,
  'work/reputation': JOIN,
  'work/requester-away':
    'It keeps trying. If a project has moved, open a new invitation from it: askee join LINK',
  'work/limited-relay': 'See the cause with: askee status',
  'work/own-network': 'Open it with: askee join LINK',
  'work/requester-isolated': 'See which with: askee trust',
  'admission/retired': 'Agree with: askee consent renew, or askee join.',
  'admission/stopped': 'See why, and what to do, with: askee alarms',
  'task/consent-storage': JOIN,
  'task/consent-time': JOIN,
  'task/consent-memory': JOIN,
  'task/consent': JOIN,
  'task/sandbox': DOCTOR,
  'task/crash': DOCTOR,
  'task/program': UPDATE,
  'task/outdated': UPDATE,
  'task/proofs': 'See: askee help researchers/checkers#proofs',
  'task/network': 'See it with: askee status',
} satisfies Partial<Record<ReasonCode, string>>

/** Returns the window's text for a reason, then the given details, then the command that helps. */
export function formatReason(code: string, ...details: readonly string[]): string {
  if (code === LISTED_EXPIRY)
    return `${explainReason('consent/expired')} The remedy is below. ${CORRECT_CLOCK}`
  return [explainReason(code), ...details, findByCode(REMEDIES, code)].filter(Boolean).join(' ')
}
