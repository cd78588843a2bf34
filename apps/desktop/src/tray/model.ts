import { type ConsentView, isDueForRenewal, type PauseRequest } from '@askee/client'
import { systemClock } from '@askee/core'
import type { Messages } from '@askee/dashboard/words'
import type { AgentStatus } from '../agent/status.ts'
import { describeStatus, quoteRequesterName } from './sentence.ts'

/** The tray icons. Each has its own shape, so that users can tell them apart without color. */
export type TrayIcon = 'working' | 'paused' | 'waiting' | 'unasked' | 'problem' | 'stopped'

/** An action that a menu item triggers. */
export type TrayAction =
  | { readonly type: 'pause'; readonly request: PauseRequest }
  | { readonly type: 'resume' | 'run-anyway' | 'finish' | 'start' | 'stop' | 'quit' }
  | { readonly type: 'open'; readonly screen: string }
  | { readonly type: 'revoke' | 'renew'; readonly consent: string }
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
  readonly words: Messages
  /** Whether the app starts at login; null if that is not supported. */
  readonly startsAtLogin: boolean | null
}

const MINUTE_MS = 60_000

/** Computes the icon and menu for the agent's status. */
export function buildTrayModel(status: AgentStatus, { words, startsAtLogin }: TrayContext): TrayModel {
  const { say, because } = describeStatus(status, words)
  const items: TrayItem[] = [
    { type: 'text', label: say },
    { type: 'text', label: because },
    { type: 'line' },
    ...listRenewalRequests(status, words).flatMap((request) => renewalItems(request, words)),
    ...actionItems(status, words),
    { type: 'line' },
  ]
  if (status.agent === 'answers') {
    items.push(
      { type: 'act', label: words.now.open, act: { type: 'open', screen: 'join' } },
      { type: 'act', label: words.tray.open, act: { type: 'open', screen: 'now' } },
      { type: 'line' },
    )
  }
  if (startsAtLogin !== null) {
    const act = { type: 'at-login', isWanted: !startsAtLogin } as const
    items.push({ type: 'act', label: words.tray.atLogin, act, isChecked: startsAtLogin })
  }
  const runs = status.agent === 'answers' || status.agent === 'starting'
  items.push({ type: 'act', label: runs ? words.tray.quit : words.tray.quitAlone, act: { type: 'quit' } })
  if (status.agent === 'answers') items.push({ type: 'act', label: words.tray.stop, act: { type: 'stop' } })
  return { icon: iconOf(status), tip: `${say}\n${because}`, items }
}

/** A request to renew a consent that is about to expire. */
export interface RenewalRequest {
  readonly consent: string
  readonly text: string
  /** Identifies the consent and its current term, so that the user is notified once per term. */
  readonly key: string
}

export function listRenewalRequests(status: AgentStatus, words: Messages): RenewalRequest[] {
  if (status.agent !== 'answers') return []
  return status.consents
    .filter((consent) => isDueForRenewal(consent, systemClock.now()))
    .map(({ id, name, purpose, expires }) => ({
      consent: id,
      text: words.renewal.say(quoteRequesterName(name ?? purpose, words), expires),
      key: `${id} ${expires}`,
    }))
}

function renewalItems({ consent, text }: RenewalRequest, words: Messages): TrayItem[] {
  return [
    { type: 'act', label: text, act: { type: 'open', screen: `consent/${consent}` } },
    { type: 'act', label: words.renewal.renew, act: { type: 'renew', consent } },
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

function actionItems(status: AgentStatus, words: Messages): TrayItem[] {
  if (status.agent === 'starting') return []
  if (status.agent !== 'answers') {
    const label = status.agent === 'gone' ? words.tray.startAgain : words.tray.start
    return [{ type: 'act', label, act: { type: 'start' } }]
  }
  const { state, consents } = status
  const live = consents.filter((consent) => consent.live)
  if (state.state === 'unused') return []
  const acts: TrayItem[] =
    state.state === 'paused' || state.state === 'finishing'
      ? [{ type: 'act', label: words.now.resume, act: { type: 'resume' } }]
      : [{ type: 'act', label: words.now.finish, act: { type: 'finish' } }]
  if (state.reasons.some(({ code }) => code === 'person/run-anyway')) {
    acts.unshift({ type: 'act', label: words.why.helps.obey, act: { type: 'resume' } })
  } else if (state.state === 'waiting' && state.reasons[0]?.source === 'rules') {
    acts.unshift({ type: 'act', label: words.why.anyway, act: { type: 'run-anyway' } })
  }
  if (state.state !== 'paused') acts.unshift({ type: 'more', label: words.now.pause, items: pauses(words) })
  if (live.length > 0) {
    acts.push({
      type: 'more',
      label: words.tray.allowed,
      items: live.map((consent) => allowed(consent, words)),
    })
  }
  return acts
}

function pauses({ now: { pauses }, tray }: Messages): TrayItem[] {
  const requests: readonly (readonly [string, PauseRequest])[] = [
    [pauses.quarter, { forMs: 15 * MINUTE_MS }],
    [pauses.hour, { forMs: 60 * MINUTE_MS }],
    [pauses.three, { forMs: 180 * MINUTE_MS }],
    [pauses.tomorrow, { until: 'tomorrow' }],
    [tray.untilResumed, { until: 'resumed' }],
  ]
  return requests.map(([label, request]) => ({ type: 'act', label, act: { type: 'pause', request } }))
}

function allowed({ id, name, purpose }: ConsentView, words: Messages): TrayItem {
  return {
    type: 'more',
    label: quoteRequesterName(name ?? purpose, words),
    items: [
      { type: 'act', label: words.tray.show, act: { type: 'open', screen: `consent/${id}` } },
      { type: 'act', label: words.tray.end, act: { type: 'revoke', consent: id } },
    ],
  }
}
