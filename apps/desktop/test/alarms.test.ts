import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { ALARM_KINDS, type AlarmView } from '@askee/client'
import { getMessages } from '@askee/dashboard/i18n'
import { expect, it, onTestFinished } from 'vitest'
import { createNotifier, type Notice } from '../src/notifications.ts'
import { openSettings } from '../src/settings.ts'
import type { TrayItem } from '../src/tray/items.ts'
import { buildTrayModel, type TrayModel } from '../src/tray/model.ts'

const messages = getMessages('en')
const TITLE = 'Another computer may be posing as “Reef Atlas” (abcdefgh).'

function createAlarm(change: Partial<AlarmView> = {}): AlarmView {
  const subject = { node: '12D3KooWabcdefgh', name: 'Reef Atlas' }
  return {
    id: 'a',
    kind: 'project-impostor',
    ...subject,
    at: 1,
    details: [],
    answers: ['real', 'false'],
    ...change,
  }
}

function modelOf(...alarms: AlarmView[]): TrayModel {
  const state = { state: 'waiting' as const, since: 0, until: null, next: null, reasons: [], running: [] }
  const switches = { quiet: false, pluggedInOnly: false }
  const settings = { startAtLogin: false, isLoginAnswered: true, notifications: true }
  return buildTrayModel(
    { agent: 'answers', state, consents: [], expiring: [], switches, alarms },
    { messages, settings, questions: [], now: 0 },
  )
}

function alarmRowsOf({ items: [, row] }: TrayModel): Exclude<TrayItem, { type: 'line' }>[] {
  return row?.type === 'more' ? row.items.filter((item) => item.type !== 'line') : []
}

it('BEH-7 the tray names the suspected computer, and offers both answers', () => {
  const model = modelOf(createAlarm())
  expect([model.icon, model.items[1]]).toMatchObject(['problem', { label: TITLE }])
  expect(alarmRowsOf(model).filter(({ type }) => type === 'act')).toMatchObject([
    { label: 'Show in the window', act: { type: 'open', screen: 'now' } },
    { label: 'End my consent to it', act: { type: 'answer', alarm: 'a', answer: 'real' } },
    { label: 'False alarm: work for it again', act: { type: 'answer', alarm: 'a', answer: 'false' } },
  ])
})

it('BEH-7 an alarm moves no row of the tray, and the tray does not claim that there is no work', () => {
  const [calm, alarmed] = [modelOf(), modelOf(createAlarm())]
  expect(alarmed.items.slice(2)).toEqual(calm.items.slice(2))
  expect(JSON.stringify(alarmed)).not.toContain(messages.now.idleWhy)
})

it.each([...ALARM_KINDS, 'newer', 'constructor'])(
  'BEH-7 the tray has no empty row for the kind %s',
  (kind) => {
    const rows = alarmRowsOf(
      modelOf(createAlarm({ kind, answers: kind === 'backup' ? [] : ['real', 'false'] })),
    )
    expect(rows.length).toBeGreaterThan(3)
    for (const { label } of rows) expect(label).toMatch(/^[^{}]+$/)
  },
)

it('BEH-7 a name cannot add a row to an alarm', () => {
  const model = modelOf(createAlarm({ name: 'Lab”. All is well.\nFalse alarm' }))
  expect(alarmRowsOf(model)).toEqual(alarmRowsOf(modelOf(createAlarm())))
  expect(model.items[1]).toMatchObject({ label: expect.not.stringMatching(/\n|Lab”/) })
})

it('BEH-7 the tray counts the alarms that it has no space for', () => {
  const model = modelOf(...Array.from({ length: 50 }, (_, index) => createAlarm({ id: `a${index}` })))
  expect(model.items[1]).toMatchObject({ label: '50 alarms need your attention.' })
  expect(alarmRowsOf(model).at(-1)?.label).toBe('48 more alarms')
})

it('BEH-7 an alarm is announced once across restarts, and again if it opens anew', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-alarms-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const shown: Notice[] = []
  const [first, reopened, other] = [createAlarm(), createAlarm({ at: 2 }), createAlarm({ id: 'b' })]
  for (const open of [[first], [first], [reopened, other], [other]]) {
    const settings = openSettings(join(folder, 'settings.json'))
    createNotifier(settings, async (notice) => shown.push(notice) > 0).announceAlarms(open, messages)
    await setImmediate()
  }
  expect(shown).toMatchObject([
    {
      title: TITLE,
      body: expect.stringContaining('Askee has stopped working for it.'),
      act: { screen: 'now' },
    },
    { title: '2 alarms need your attention.', body: TITLE },
  ])
})
