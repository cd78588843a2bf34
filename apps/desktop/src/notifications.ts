import { createHash } from 'node:crypto'
import type { AlarmView, DamageView, ProjectView } from '@askee/client'
import { systemTimers } from '@askee/core'
import { DAY, MINUTE } from '@askee/core/units'
import type { Messages } from '@askee/dashboard/i18n'
import type { SettingsStore } from './settings.ts'
import { describeTrayAlarm, summarizeAlarms } from './tray/alarms.ts'
import type { TrayAction } from './tray/items.ts'
import type { Question } from './tray/questions.ts'
import { quoteRequesterName, sanitize } from './tray/status-text.ts'

/** The minimum time between two notifications with thanks or news, for all projects together. */
const STORY_INTERVAL_MS = 3 * DAY
/** Older thanks and news are shown only in the window. */
const MAX_STORY_AGE_MS = 7 * DAY
const MAX_STORY_LENGTH = 160
const MAX_ANNOUNCED = 500
/** The delay before a notice that the system did not show is sent again. */
const RETRY_MS = 5 * MINUTE

export interface Notice {
  readonly title: string
  readonly body: string
  /** What a click does. It never grants a consent. */
  readonly act?: TrayAction
}

/** Decides which notifications are shown. Each is shown once, also across restarts. */
export interface Notifier {
  /** Announces new questions. Invitations that arrive together get one notification. */
  announceQuestions(questions: readonly Question[], messages: Messages): void
  /** Announces new alarms. Those that open together get one notification. */
  announceAlarms(alarms: readonly AlarmView[], messages: Messages): void
  /** Announces damaged files, unless the agent continues as before. */
  announceDamage(damage: readonly DamageView[], messages: Messages): void
  /** Asks about starting at login, for a consent that was given outside the app. */
  askAboutLogin(messages: Messages): void
  /** Explains the prompt of Windows' firewall, which names the agent's Node.js instead of Askee. */
  explainFirewall(messages: Messages): void
  /** Announces at most one story: thanks for a job that has ended, or else news. */
  announceStory(projects: readonly ProjectView[], messages: Messages, now: number): void
}

/** @param send resolves to whether the notice was shown. One that was not is sent again later */
export function createNotifier(
  settings: SettingsStore,
  send: (notice: Notice) => Promise<boolean>,
): Notifier {
  /** The keys of the notices that are being sent, or wait for another attempt. */
  const pending = new Set<string>()
  const isNew = ({ key }: { key: string }): boolean =>
    !pending.has(key) && !settings.get().announced.includes(hash(key))
  const announce = (
    notice: Notice,
    about: readonly { key: string }[],
    more: { lastStoryAt?: number } = {},
  ): void => {
    for (const { key } of about) pending.add(key)
    const retry = (): void => {
      for (const { key } of about) pending.delete(key)
    }
    const remember = (): void => {
      const announced = [...settings.get().announced, ...about.map(({ key }) => hash(key))]
      settings.set({ announced: announced.slice(-MAX_ANNOUNCED), ...more })
      retry()
    }
    // If the settings cannot be written, the notice is repeated after a restart.
    send(notice)
      .then((isShown) => (isShown ? remember() : systemTimers.after(RETRY_MS, retry)))
      .catch(() => undefined)
  }
  const announceOnce = (key: string, notice: Notice): void => {
    if (settings.get().notifications && isNew({ key })) announce(notice, [{ key }])
  }
  return {
    announceQuestions(questions, messages) {
      const fresh = questions.filter((question) => question.type !== 'trial' && isNew(question))
      if (!settings.get().notifications) return
      const invitations = fresh.filter(({ type }) => type === 'invitation')
      for (const question of fresh) {
        if (invitations.indexOf(question) > 0) continue
        const act = { type: 'prompt', screen: question.consent } as const
        const about = question.type === 'invitation' ? invitations : [question]
        announce({ title: question.text, body: explain(question, messages), act }, about)
      }
    },
    announceAlarms(alarms, messages) {
      const fresh = alarms.map((alarm) => ({ ...alarm, key: `alarm/${alarm.id}/${alarm.at}` })).filter(isNew)
      if (fresh[0] === undefined || !settings.get().notifications) return
      const { title, text } = describeTrayAlarm(fresh[0], messages)
      const notice = { title: summarizeAlarms(fresh, messages), body: fresh.length === 1 ? text : title }
      announce({ ...notice, act: { type: 'open', screen: 'now' } }, fresh)
    },
    announceDamage(damage, { damage: text }) {
      const act = { type: 'open', screen: 'now' } as const
      for (const { file, outcome, at } of damage) {
        if (!['restored', 'rebuilt', 'changes-lost'].includes(outcome))
          announceOnce(`damage/${file}/${at}`, { title: text.title, body: text.outcomes[outcome], act })
      }
    },
    askAboutLogin({ tray }) {
      const act = { type: 'settings', change: { startAtLogin: true } } as const
      if (!settings.get().isLoginAnswered)
        announceOnce('login', { title: tray.notAtLogin, body: tray.notAtLoginWhy, act })
    },
    explainFirewall: ({ tray }) => announceOnce('firewall', { title: tray.firewall, body: tray.firewallWhy }),
    announceStory(projects, messages, now) {
      const { notifications, lastStoryAt } = settings.get()
      // The absolute value keeps a clock that was once set far ahead from silencing all stories.
      if (!notifications || Math.abs(now - lastStoryAt) < STORY_INTERVAL_MS) return
      const recent = listStories(projects, messages).filter(
        (story) => Math.abs(now - story.at) < MAX_STORY_AGE_MS && isNew(story),
      )
      const [story] = recent
      if (story === undefined) return
      // The window shows the others, so they get no notification of their own.
      const act = { type: 'open', screen: 'now' } as const
      announce({ title: story.title, body: story.body, act }, recent, { lastStoryAt: now })
    },
  }
}

function explain(question: Question, { tray, expiry }: Messages): string {
  if (question.type === 'invitation') return tray.asksWhy
  return question.continuesForMs === null ? expiry.noInvitation : expiry.mayContinue
}

/** Lists thanks, and then the news that appeared after this computer's first task. A project without a live consent has none. */
function listStories(projects: readonly ProjectView[], messages: Messages) {
  const helped = projects.filter(({ live }) => live)
  const nameOf = ({ name }: ProjectView): string =>
    name === null ? messages.somebody : quoteRequesterName(name, messages)
  const thanks = helped.flatMap((project) =>
    project.jobs.flatMap(({ id, ended, contributed }) => {
      if (ended === null || contributed === 0) return []
      const [title, body] = [messages.tray.thanks(nameOf(project)), messages.tray.thanksWhy(contributed)]
      return [{ key: `${project.node} ${id}`, at: ended, title, body }]
    }),
  )
  const news = helped.flatMap((project) =>
    project.news
      .filter(({ published }) => published > (project.totals.since ?? Number.POSITIVE_INFINITY))
      .map(({ id, published, text }) => ({
        key: `${project.node} ${id}`,
        at: published,
        title: messages.tray.news(nameOf(project)),
        body: messages.quoted(sanitize(text, MAX_STORY_LENGTH)),
      })),
  )
  return [...thanks, ...news]
}

/** The settings file is not encrypted, so it must not name projects or consents. */
function hash(key: string): string {
  return createHash('sha256').update(key).digest('hex').slice(0, 16)
}
