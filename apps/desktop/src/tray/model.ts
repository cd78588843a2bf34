import type { ConsentView, PauseRequest } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import type { DesktopSettings, DesktopSettingsChange } from '@askee/dashboard/desktop'
import type { Messages } from '@askee/dashboard/i18n'
import type { AgentStatus } from '../agent/status.ts'
import type { Question } from './questions.ts'
import { describeStatus, quoteRequesterName } from './status-text.ts'

/** The tray icons. Each has its own shape, so that users can tell them apart without color. */
export type TrayIcon = 'working' | 'paused' | 'waiting' | 'unasked' | 'asking' | 'problem' | 'stopped'

/** An action that a menu item triggers. */
export type TrayAction =
  | { readonly type: 'pause'; readonly request: PauseRequest }
  /** `quit` closes the agent and the app, and `hide` only the app. */
  | { readonly type: 'resume' | 'run-anyway' | 'finish' | 'start' | 'scan' | 'quit' | 'hide' }
  /** Shows a screen in the main window, or in the small window at the tray. */
  | { readonly type: 'open' | 'prompt'; readonly screen: string }
  | { readonly type: 'revoke' | 'continue' | 'dismiss' | 'decline'; readonly consent: string }
  | { readonly type: 'rules'; readonly change: { quiet: boolean } | { pluggedInOnly: boolean } }
  | { readonly type: 'settings'; readonly change: DesktopSettingsChange }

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
  readonly settings: DesktopSettings
  readonly questions: readonly Question[]
  readonly now: number
}

/** How many questions the menu shows. The others follow as these are answered. */
const MAX_QUESTIONS = 3
const LINE: TrayItem = { type: 'line' }

function item(label: string, act: TrayAction): TrayItem {
  return { type: 'act', label, act }
}

function checkbox(label: string, isChecked: boolean, act: TrayAction): TrayItem {
  return { type: 'act', label, act, isChecked }
}

/** Computes the icon and menu for the agent's status. */
export function buildTrayModel(status: AgentStatus, context: TrayContext): TrayModel {
  const { messages, settings, questions, now } = context
  const { say, because } = describeStatus(status, messages)
  const { tray } = messages
  const isRunning = status.agent === 'answers' || status.agent === 'starting'
  const groups: TrayItem[][] = [
    [
      { type: 'text', label: say },
      ...splitLongText(because).map((label): TrayItem => ({ type: 'text', label })),
    ],
    ...questions.slice(0, MAX_QUESTIONS).map((question) => questionItems(question, messages, now)),
    workItems(status, messages),
    status.agent === 'answers' ? openItems(messages) : [],
    [
      { type: 'more', label: tray.settings, items: settingItems(settings, isRunning, messages) },
      item(tray.quit, { type: 'quit' }),
    ],
  ]
  const items = groups.flatMap((group) => (group.length === 0 ? [] : [LINE, ...group])).slice(1)
  const asked = questions.find(({ type }) => type !== 'trial')
  const icon = iconOf(status)
  if (asked === undefined || icon === 'problem') return { icon, tip: `${say}\n${because}`, items }
  return { icon: 'asking', tip: `${asked.text}\n${say}`, items }
}

/** A menu cannot wrap a label, so a long text gets a line for each sentence. */
function splitLongText(text: string): string[] {
  return text.length > 120 ? text.split(/(?<=\D\.) (?=\p{Lu}|\p{Pi}|„)|(?<=。) ?(?=.)/u) : [text]
}

function iconOf(status: AgentStatus): TrayIcon {
  if (status.agent === 'gone') return 'problem'
  if (status.agent !== 'answers') return 'stopped'
  const { state, reasons } = status.state
  if (state === 'unused') return 'unasked'
  if (state === 'finishing') return 'working'
  return state === 'waiting' && reasons[0]?.source === 'safety' ? 'problem' : state
}

function questionItems(question: Question, { tray, expiry }: Messages, now: number): TrayItem[] {
  const { consent } = question
  const heading: TrayItem = { type: 'text', label: question.text }
  if (question.type === 'invitation') {
    const review = item(tray.review, { type: 'prompt', screen: consent })
    return [heading, review, item(tray.decline, { type: 'decline', consent })]
  }
  const { continuesForMs } = question
  return [
    heading,
    ...(continuesForMs === null
      ? []
      : [item(expiry.continue(now + continuesForMs), { type: 'continue', consent })]),
    ...(question.type === 'trial' ? [] : [item(expiry.dismiss, { type: 'dismiss', consent })]),
  ]
}

function workItems(status: AgentStatus, messages: Messages): TrayItem[] {
  const { tray, now, why } = messages
  if (status.agent === 'starting') return []
  if (status.agent !== 'answers')
    return [item(status.agent === 'gone' ? tray.startAgain : tray.start, { type: 'start' })]
  const { state, reasons } = status.state
  if (state === 'unused') return []
  const items: TrayItem[] = []
  if (state !== 'paused') items.push({ type: 'more', label: now.pause, items: pauseItems(state, messages) })
  if (state === 'paused' || state === 'finishing') items.push(item(now.resume, { type: 'resume' }))
  else if (reasons.some(({ code }) => code === 'person/run-anyway'))
    items.push(item(why.helps.obey, { type: 'resume' }))
  else if (state === 'waiting' && reasons[0]?.source === 'rules')
    items.push(item(why.anyway, { type: 'run-anyway' }))
  const { quiet, pluggedInOnly } = status.switches
  if (quiet !== undefined && pluggedInOnly !== undefined) {
    items.push(
      checkbox(tray.pluggedInOnly, pluggedInOnly, {
        type: 'rules',
        change: { pluggedInOnly: !pluggedInOnly },
      }),
      checkbox(tray.quiet, quiet, { type: 'rules', change: { quiet: !quiet } }),
    )
  }
  const live = status.consents.filter((consent) => consent.live).map((one) => consentItem(one, messages))
  return live.length === 0 ? items : [...items, { type: 'more', label: tray.allowed, items: live }]
}

function pauseItems(state: string, { now: { pauses }, tray }: Messages): TrayItem[] {
  const requests: readonly (readonly [string, PauseRequest])[] = [
    [pauses.quarter, { forMs: 15 * MINUTE }],
    [pauses.hour, { forMs: 60 * MINUTE }],
    [pauses.three, { forMs: 180 * MINUTE }],
    [pauses.tomorrow, { until: 'tomorrow' }],
    [tray.untilResumed, { until: 'resumed' }],
  ]
  const items = requests.map(([label, request]) => item(label, { type: 'pause', request }))
  return state === 'finishing' ? items : [...items, item(tray.afterTasks, { type: 'finish' })]
}

function consentItem({ id, name, purpose }: ConsentView, messages: Messages): TrayItem {
  return {
    type: 'more',
    label: quoteRequesterName(name ?? purpose, messages),
    items: [
      item(messages.tray.show, { type: 'open', screen: `consent/${id}` }),
      item(messages.tray.end, { type: 'revoke', consent: id }),
    ],
  }
}

function openItems({ tray }: Messages): TrayItem[] {
  return [
    item(tray.scanScreen, { type: 'scan' }),
    item(tray.scanCamera, { type: 'prompt', screen: 'camera' }),
    item(tray.paste, { type: 'open', screen: 'join' }),
    item(tray.open, { type: 'open', screen: 'now' }),
  ]
}

function settingItems(settings: DesktopSettings, isRunning: boolean, { tray }: Messages): TrayItem[] {
  const { startAtLogin, notifications } = settings
  return [
    ...(startAtLogin === null
      ? []
      : [
          checkbox(tray.atLogin, startAtLogin, { type: 'settings', change: { startAtLogin: !startAtLogin } }),
        ]),
    checkbox(tray.notifications, notifications, {
      type: 'settings',
      change: { notifications: !notifications },
    }),
    ...(settings.isBlocked ? [{ type: 'text', label: tray.blocked } as const] : []),
    ...(isRunning ? [item(tray.hide, { type: 'hide' })] : []),
  ]
}
