import type { PauseRequest } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import type { DesktopSettings } from '@askee/dashboard/desktop'
import {
  createFormatters,
  describeTransfer,
  formatTransferProgress,
  type Language,
  type Messages,
  type StatusText,
} from '@askee/dashboard/i18n'
import { canWorkNow } from '@askee/dashboard/work-now'
import { type AgentStatus, listAlarms, listDamage, needsRepair } from '../agent/status.ts'
import { listAlarmItems, summarizeAlarms } from './alarms.ts'
import type { TrayAction, TrayItem } from './items.ts'
import type { Question } from './questions.ts'
import { describeStatus, quoteRequesterName, splitSentences } from './status-text.ts'

/** The tray icons. Each has its own shape, so that users can tell them apart without color. */
export type TrayIcon = 'working' | 'paused' | 'waiting' | 'unasked' | 'asking' | 'problem' | 'stopped'

export interface TrayModel {
  readonly icon: TrayIcon
  /** The tooltip. */
  readonly tip: string
  readonly items: readonly TrayItem[]
}

export interface TrayContext {
  readonly messages: Messages
  /** The language of `messages`. Default: English. */
  readonly language?: Language
  readonly settings: DesktopSettings
  readonly questions: readonly Question[]
  readonly now: number
}

/** How many questions the menu shows. The others follow as these are answered. */
const MAX_QUESTIONS = 3
/** The maximum length of a reason in the main menu. A menu cannot wrap a label. */
const MAX_REASON_LENGTH = 80
const LINE: TrayItem = { type: 'line' }

function item(label: string, act: TrayAction): TrayItem {
  return { type: 'act', label, act }
}

function checkbox(label: string, isChecked: boolean, act: TrayAction): TrayItem {
  return { type: 'act', label, act, isChecked }
}

function text(label: string): TrayItem {
  return { type: 'text', label }
}

/** Without items, the row is disabled. */
function submenu(label: string, items: readonly TrayItem[]): TrayItem {
  return items.length === 0 ? text(label) : { type: 'more', label, items }
}

/** Computes the icon and menu for the agent's status. Every state has the same rows, so that none moves under the pointer. */
export function buildTrayModel(own: AgentStatus, context: TrayContext): TrayModel {
  const { messages, questions } = context
  const { status, say, because } = describePractice(own, messages) ?? {
    status: own,
    ...describeStatus(own, messages),
  }
  const { tray } = messages
  const isUp = status.agent === 'answers'
  const whileUp = (label: string, act: TrayAction): TrayItem => (isUp ? item(label, act) : text(label))
  const urgent = urgentItem(status, messages)
  const items = [
    text(say),
    urgent ?? detailItem(because, context),
    LINE,
    submenu(messages.now.pause, pauseItems(status, messages)),
    resumeItem(status, messages),
    submenu(tray.end, revokeItems(status, messages)),
    LINE,
    // If the screen has no code, the prompt offers the camera and a link.
    whileUp(tray.scanScreen, { type: 'scan' }),
    whileUp(tray.open, { type: 'open', screen: 'now' }),
    submenu(tray.settings, [...ruleItems(status, messages), ...settingItems(status, context)]),
    whileUp(tray.help, { type: 'open', screen: 'help' }),
    item(tray.quit, { type: 'quit' }),
  ]
  if (urgent !== undefined) return { icon: 'problem', tip: `${urgent.label}\n${say}`, items }
  const asked = questions.find(({ type }) => type !== 'trial')
  const icon = iconOf(status)
  if (asked === undefined || icon === 'problem')
    return { icon, tip: `${say}\n${transferTip(status, context) ?? because}`, items }
  return { icon: 'asking', tip: `${asked.text}\n${say}`, items }
}

/** The second row while an alarm is open or data is damaged. */
function urgentItem(
  status: AgentStatus,
  messages: Messages,
): Exclude<TrayItem, { type: 'line' }> | undefined {
  const alarms = listAlarms(status)
  if (alarms.length > 0)
    return { type: 'more', label: summarizeAlarms(alarms, messages), items: listAlarmItems(alarms, messages) }
  if (listDamage(status).length === 0) return undefined
  return { type: 'act', label: messages.damage.title, act: { type: 'open', screen: 'now' } }
}

/**
 * Shows the practice project on an otherwise unused computer. Freezing changes only the icon: the pointer causes it, and a new
 * label would close the menu under the pointer.
 */
function describePractice(
  own: AgentStatus,
  messages: Messages,
): (StatusText & { status: AgentStatus }) | undefined {
  if (own.agent !== 'answers' || own.practice === undefined || own.state.state !== 'unused') return undefined
  const { name, work } = own.practice
  const status: AgentStatus = {
    ...own,
    state: { ...own.state, state: work === 'working' || work === 'paused' ? work : 'waiting' },
  }
  const { pausedOpen, pausedOpenWhy, helping, working } = messages.now
  return work === 'paused'
    ? { status, say: pausedOpen, because: pausedOpenWhy }
    : { status, say: helping(quoteRequesterName(name, messages)), because: working }
}

/** A transfer's figures are only in the tooltip, because updating the menu would close it. */
function transferTip(status: AgentStatus, { messages, language = 'en' }: TrayContext): string | undefined {
  const transfer = status.agent === 'answers' ? status.state.transfers?.[0] : undefined
  return (
    transfer &&
    `${describeTransfer(transfer, messages)}\n${formatTransferProgress(transfer, messages, createFormatters(language))}`
  )
}

/** The second row: the first open question, or else the reason for the state. What does not fit is in its submenu. */
function detailItem(because: string, { questions, messages, now }: TrayContext): TrayItem {
  const sentences = splitSentences(because)
  if (questions[0] !== undefined) {
    const all = questions
      .slice(0, MAX_QUESTIONS)
      .flatMap((one) => [...questionItems(one, messages, now), LINE])
    return submenu(questions[0].text, [...all.slice(1), ...sentences.map(text)])
  }
  if (because.length <= MAX_REASON_LENGTH) return text(because)
  return submenu(sentences[0] ?? '', sentences.slice(1).map(text))
}

function iconOf(status: AgentStatus): TrayIcon {
  if (status.agent === 'gone') return 'problem'
  if (status.agent !== 'answers') return 'stopped'
  const { state, reasons } = status.state
  if (state === 'unused') return 'unasked'
  if (state === 'finishing') return 'working'
  const needsOwner =
    reasons[0]?.source === 'safety' || reasons.some(({ code }) => /^task\/(sandbox|disk-|clock)/.test(code))
  return state === 'waiting' && needsOwner ? 'problem' : state
}

function questionItems(question: Question, { tray, expiry }: Messages, now: number): TrayItem[] {
  const { consent } = question
  const heading = text(question.text)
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

/** The one action that starts work in the current state. */
function resumeItem(status: AgentStatus, { tray, now, why, damage, prompt }: Messages): TrayItem {
  if (needsRepair(status)) return item(damage.repair, { type: 'repair' })
  if (status.agent === 'starting') return text(now.resume)
  if (status.agent !== 'answers')
    return item(status.agent === 'gone' ? tray.startAgain : tray.start, { type: 'start' })
  const { state, reasons } = status.state
  if (state === 'unused') return text(now.resume)
  if (state === 'paused' || state === 'finishing') return item(now.resume, { type: 'resume' })
  if (reasons.some(({ code }) => code === 'person/run-anyway'))
    return item(why.helps.obey, { type: 'resume' })
  return canWorkNow(status.state) ? item(prompt.workNow, { type: 'run-anyway' }) : text(now.resume)
}

function pauseItems(status: AgentStatus, { now: { pauses }, tray }: Messages): TrayItem[] {
  if (status.agent !== 'answers' || status.state.state === 'unused') return []
  const requests: readonly (readonly [string, PauseRequest])[] = [
    [pauses.quarter, { forMs: 15 * MINUTE }],
    [pauses.hour, { forMs: 60 * MINUTE }],
    [pauses.three, { forMs: 180 * MINUTE }],
    [pauses.tomorrow, { until: 'tomorrow' }],
    [tray.untilResumed, { until: 'resumed' }],
  ]
  const items = requests.map(([label, request]) => item(label, { type: 'pause', request }))
  return ['finishing', 'paused'].includes(status.state.state)
    ? items
    : [...items, item(tray.afterTasks, { type: 'finish' })]
}

/** One item for each project, because ending a consent ends the project's others too. */
function revokeItems(status: AgentStatus, messages: Messages): TrayItem[] {
  if (status.agent !== 'answers') return []
  const live = status.consents.filter((consent) => consent.live)
  const projects = new Map(
    live.map(({ requester, id, name, purpose }) => [requester, { consent: id, name: name ?? purpose }]),
  )
  return [...projects.values(), ...(status.practice ? [status.practice] : [])].map(({ consent, name }) =>
    item(quoteRequesterName(name, messages), { type: 'revoke', consent }),
  )
}

function ruleItems(status: AgentStatus, { tray }: Messages): TrayItem[] {
  if (status.agent !== 'answers') return []
  const { quiet, pluggedInOnly } = status.switches
  return [
    checkbox(tray.pluggedInOnly, pluggedInOnly, { type: 'rules', change: { pluggedInOnly: !pluggedInOnly } }),
    checkbox(tray.quiet, quiet, { type: 'rules', change: { quiet: !quiet } }),
    LINE,
  ]
}

function settingItems({ agent }: AgentStatus, { settings, messages: { tray } }: TrayContext): TrayItem[] {
  const isRunning = agent === 'answers' || agent === 'starting'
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
    ...(settings.isBlocked ? [text(tray.blocked)] : []),
    ...(isRunning ? [item(tray.hide, { type: 'hide' })] : []),
  ]
}
