import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { ProjectView } from '@askee/client'
import { DAY } from '@askee/core/units'
import { getMessages } from '@askee/dashboard/i18n'
import { afterAll, beforeEach, expect, it } from 'vitest'
import { createNotifier, type Notice } from '../src/notifications.ts'
import { openSettings } from '../src/settings.ts'
import type { Question } from '../src/tray/questions.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-notifications-'))
const file = join(folder, 'settings.json')
const messages = getMessages('en')
const NOW = 100 * DAY
let shown: Notice[] = []
/** Each call stands for a new start of the app. */
const start = () => createNotifier(openSettings(file), async (notice) => shown.push(notice) > 0)
/** Waits until a notice that was shown has been recorded. */
const recorded = (): Promise<void> => setImmediate()
const invitation = (id: string): Question => ({ type: 'invitation', consent: id, text: id, key: id })
const project = (change: object): ProjectView =>
  ({
    node: 'n',
    name: 'Reef Atlas',
    live: true,
    jobs: [],
    news: [],
    totals: { since: DAY },
    ...change,
  }) as never
const news = (id: string, published: number, text = id) => ({ id, published, text })

beforeEach(() => {
  shown = []
  writeFileSync(file, 'damaged')
})
afterAll(() => rmSync(folder, { recursive: true }))

it('DSK-4 announces each question once, also across restarts, and stores no names', async () => {
  const expiry = {
    type: 'expiry',
    consent: 'reef',
    text: 'soon',
    key: 'reef 1',
    continuesForMs: DAY,
  } as const
  start().announceQuestions([invitation('a'), invitation('b'), expiry], messages)
  await recorded()
  start().announceQuestions(
    [invitation('b'), expiry, { ...expiry, text: 'expired', key: 'reef 2' }],
    messages,
  )
  expect(shown.map(({ title }) => title)).toEqual(['a', 'soon', 'expired'])
  expect(shown[0]?.act).toEqual({ type: 'prompt', screen: 'a' })
  expect(readFileSync(file, 'utf8')).not.toContain('reef')
})

it('DSK-4 asks once about starting at login, unless the user has answered', async () => {
  openSettings(file).set({ isLoginAnswered: true })
  start().askAboutLogin(messages)
  expect(shown).toEqual([])
  openSettings(file).set({ isLoginAnswered: false })
  start().askAboutLogin(messages)
  await recorded()
  start().askAboutLogin(messages)
  expect(shown).toMatchObject([{ act: { change: { startAtLogin: true } } }])
})

it('DSK-5 shows at most one story in three days, and thanks before news', async () => {
  const jobs = [
    { id: 'unhelped', ended: NOW, contributed: 0 },
    { id: 'helped', ended: NOW, contributed: 42 },
  ]
  start().announceStory([project({ jobs, news: [news('first', NOW)] })], messages, NOW)
  await recorded()
  const later = [project({ jobs, news: [news('first', NOW), news('second', NOW + DAY)] })]
  start().announceStory(later, messages, NOW + 2 * DAY)
  expect(shown).toMatchObject([{ body: 'Thank you: your computer did 42 tasks of it.' }])
  start().announceStory(later, messages, NOW + 4 * DAY)
  expect(shown.slice(1)).toMatchObject([{ title: 'News from “Reef Atlas”', body: '“second”' }])
})

it('DSK-5 keeps news short and on one line, and skips old news and projects without a consent', () => {
  const skipped = [
    project({ news: [news('old', 2 * DAY)] }),
    project({ live: false, news: [news('a', NOW)] }),
  ]
  start().announceStory(skipped, messages, NOW)
  expect(shown).toEqual([])
  start().announceStory([project({ news: [news('b', NOW, 'x\n\u202e'.repeat(999))] })], messages, NOW)
  expect(shown[0]?.body).toMatch(/^“[x …]{1,160}”$/)
})

it('DSK-5 shows nothing when notifications are switched off', () => {
  openSettings(file).set({ notifications: false })
  start().announceQuestions([invitation('a')], messages)
  start().announceStory([project({ news: [news('a', NOW)] })], messages, NOW)
  expect(shown).toEqual([])
})
