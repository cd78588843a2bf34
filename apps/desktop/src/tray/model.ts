import { type ConsentView, isDueForRenewal, isWaitingInvitation, type PauseRequest } from '@askee/client'
import { systemClock } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { Messages } from '@askee/dashboard/i18n'
import type { AgentStatus } from '../agent/status.ts'
import { describeStatus, quoteRequesterName } from './status-text.ts'

/** The tray icons. Each has its own shape, so that users can tell them apart without color. */
export type TrayIcon = 'working' | 'paused' | 'waiting' | 'unasked' | 'problem' | 'stopped'

/** An action that a menu item triggers. */
export type TrayAction =
  | { readonly type: 'pause'; readonly request: PauseRequest }
  | { readonly type: 'resume' | 'run-anyway' | 'finish' | 'start' | 'stop' | 'quit' }
  | { readonly type: 'open'; readonly screen: string }
  | { readonly type: 'revoke' | 'renew' | 'decline'; readonly consent: string }
  | { readonly type: 'at-login'; readonly isWanted: boolean }

export type TrayItem =
  | { readonly type: 'line' }
  | { readonly type: 'text'; readonly label: string }
  | { readonly type: 'act'; readonly label: string; readonly act: TrayAction; readonly isChecked?: boolean }
  | { readonly type: 'more'; readonly label: string; readonly items: readonly TrayItem[] }

export interface TrayModel {
  readonly icon: TrayIcon
  /** The tooltip. */
  readonly tip: string
  readonly items: readonly TrayItem[]
}

export interface TrayContext {
  readonly messages: Messages
  /** Whether the app starts at login; null if that is not supported. */
  readonly startsAtLogin: boolean | null
}

/** How many waiting invitations the menu shows. The others follow as these are answered. */
const MAX_REQUESTS = 3

function item(label: string, act: TrayAction): TrayItem {
  return { type: 'act', label, act }
}

/** Computes the icon and menu for the agent's status. */
export function buildTrayModel(status: AgentStatus, { messages, startsAtLogin }: TrayContext): TrayModel {
  const { say, because } = describeStatus(status, messages)
  const items: TrayItem[] = [
    { type: 'text', label: say },
    { type: 'text', label: because },
    { type: 'line' },
    ...listConsentRequests(status, messages)
      .slice(0, MAX_REQUESTS)
      .flatMap((request) => requestItems(request, messages)),
    ...listRenewalReminders(status, messages).flatMap((request) => renewalItems(request, messages)),
    ...actionItems(status, messages),
    { type: 'line' },
  ]
  if (status.agent === 'answers') {
    items.push(
      item(messages.now.open, { type: 'open', screen: 'join' }),
      item(messages.tray.open, { type: 'open', screen: 'now' }),
      { type: 'line' },
    )
  }
  if (startsAtLogin !== null) {
    const act = { type: 'at-login', isWanted: !startsAtLogin } as const
    items.push({ type: 'act', label: messages.tray.atLogin, act, isChecked: startsAtLogin })
  }
  const runs = status.agent === 'answers' || status.agent === 'starting'
  items.push(item(runs ? messages.tray.quit : messages.tray.quitAlone, { type: 'quit' }))
  if (status.agent === 'answers') items.push(item(messages.tray.stop, { type: 'stop' }))
  return { icon: iconOf(status), tip: `${say}\n${because}`, items }
}

/** An invitation that waits for the user's answer. */
export interface ConsentRequest {
  readonly consent: string
  readonly text: string
  /** Whether the user has not seen its terms yet. */
  readonly isUnread: boolean
}

/** Lists the waiting invitations, newest first. */
export function listConsentRequests(status: AgentStatus, messages: Messages): ConsentRequest[] {
  if (status.agent !== 'answers') return []
  return status.consents
    .filter((consent) => isWaitingInvitation(consent, systemClock.now()))
    .sort((a, b) => b.changed - a.changed)
    .map(({ id, name, purpose, phase }) => ({
      consent: id,
      text: messages.tray.asks(quoteRequesterName(name ?? purpose, messages)),
      isUnread: phase === 'invited',
    }))
}

function requestItems({ consent, text }: ConsentRequest, messages: Messages): TrayItem[] {
  return [
    { type: 'text', label: text },
    item(messages.tray.review, { type: 'open', screen: `consent/${consent}` }),
    item(messages.tray.decline, { type: 'decline', consent }),
    { type: 'line' },
  ]
}

/** A request to renew a consent that is about to expire. */
export interface RenewalReminder {
  readonly consent: string
  readonly text: string
  /** Identifies the consent and its current validity period, so that the user is notified once per period. */
  readonly key: string
}

export function listRenewalReminders(status: AgentStatus, messages: Messages): RenewalReminder[] {
  if (status.agent !== 'answers') return []
  return status.consents
    .filter((consent) => isDueForRenewal(consent, systemClock.now()))
    .map(({ id, name, purpose, expires }) => ({
      consent: id,
      text: messages.renewal.say({ name: quoteRequesterName(name ?? purpose, messages), expires }),
      key: `${id} ${expires}`,
    }))
}

function renewalItems({ consent, text }: RenewalReminder, messages: Messages): TrayItem[] {
  return [
    item(text, { type: 'open', screen: `consent/${consent}` }),
    item(messages.renewal.renew, { type: 'renew', consent }),
    { type: 'line' },
  ]
}

function iconOf(status: AgentStatus): TrayIcon {
  if (status.agent === 'gone') return 'problem'
  if (status.agent !== 'answers') return 'stopped'
  const { state, reasons } = status.state
  if (state === 'unused') return 'unasked'
  if (state === 'finishing') return 'working'
  return state === 'waiting' && reasons[0]?.source === 'safety' ? 'problem' : state
}

function actionItems(status: AgentStatus, messages: Messages): TrayItem[] {
  if (status.agent === 'starting') return []
  if (status.agent !== 'answers') {
    const label = status.agent === 'gone' ? messages.tray.startAgain : messages.tray.start
    return [item(label, { type: 'start' })]
  }
  const { state, consents } = status
  const live = consents.filter((consent) => consent.live)
  if (state.state === 'unused') return []
  const acts: TrayItem[] =
    state.state === 'paused' || state.state === 'finishing'
      ? [item(messages.now.resume, { type: 'resume' })]
      : [item(messages.now.finish, { type: 'finish' })]
  if (state.reasons.some(({ code }) => code === 'person/run-anyway')) {
    acts.unshift(item(messages.why.helps.obey, { type: 'resume' }))
  } else if (state.state === 'waiting' && state.reasons[0]?.source === 'rules') {
    acts.unshift(item(messages.why.anyway, { type: 'run-anyway' }))
  }
  if (state.state !== 'paused')
    acts.unshift({ type: 'more', label: messages.now.pause, items: pauses(messages) })
  if (live.length > 0) {
    const items = live.map((consent) => allowed(consent, messages))
    acts.push({ type: 'more', label: messages.tray.allowed, items })
  }
  return acts
}

function pauses({ now: { pauses }, tray }: Messages): TrayItem[] {
  const requests: readonly (readonly [string, PauseRequest])[] = [
    [pauses.quarter, { forMs: 15 * MINUTE }],
    [pauses.hour, { forMs: 60 * MINUTE }],
    [pauses.three, { forMs: 180 * MINUTE }],
    [pauses.tomorrow, { until: 'tomorrow' }],
    [tray.untilResumed, { until: 'resumed' }],
  ]
  return requests.map(([label, request]) => item(label, { type: 'pause', request }))
}

function allowed({ id, name, purpose }: ConsentView, messages: Messages): TrayItem {
  return {
    type: 'more',
    label: quoteRequesterName(name ?? purpose, messages),
    items: [
      item(messages.tray.show, { type: 'open', screen: `consent/${id}` }),
      item(messages.tray.end, { type: 'revoke', consent: id }),
    ],
  }
}
