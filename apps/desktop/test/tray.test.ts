import type { ConsentView, ExpiringConsentView, WorkStateView } from '@askee/client'
import { getMessages } from '@askee/dashboard/i18n'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { AgentStatus } from '../src/agent/status.ts'
import { createLoginItemRelease } from '../src/login-release.ts'
import type { TrayItem } from '../src/tray/items.ts'
import { buildTrayModel, type TrayModel } from '../src/tray/model.ts'
import { listQuestions } from '../src/tray/questions.ts'

const messages = getMessages('en')
const settings = { startAtLogin: false, isLoginAnswered: false, notifications: true }
const tonight = new Date().setHours(21, 9)
const idle: WorkStateView = { state: 'waiting', since: 0, until: null, next: null, reasons: [], running: [] }
const consent = { id: 'c1', live: true, name: 'Reef Atlas', purpose: 'counting corals' } as ConsentView
const running = {
  lease: 'l',
  campaign: 'c',
  requester: 'r',
  name: 'Reef Atlas',
  purpose: 'counting corals',
  kind: 'data-processing',
  since: 0,
  consent: 'c1',
  limitMs: 1,
  ends: 1,
}

const inUse = {
  code: 'rules/user-active',
  source: 'rules',
  since: 0,
  until: tonight,
  measured: 2,
  threshold: 10,
  action: 'freeze',
} as const

function answers(
  state: Partial<WorkStateView>,
  consents: readonly ConsentView[] = [],
  expiring: readonly ExpiringConsentView[] = [],
): AgentStatus {
  return {
    agent: 'answers',
    state: { ...idle, ...state },
    consents,
    expiring,
    switches: { quiet: true, pluggedInOnly: false },
  }
}

function modelOf(status: AgentStatus): TrayModel {
  const now = Date.now()
  const questions = listQuestions(status, messages, now)
  return buildTrayModel(status, { messages, settings, questions, now })
}

function flatten(items: readonly TrayItem[]): TrayItem[] {
  return items.flatMap((item) => (item.type === 'more' ? [item, ...flatten(item.items)] : [item]))
}

function labels(items: readonly TrayItem[]): string[] {
  return flatten(items).flatMap((item) => (item.type === 'line' ? [] : [item.label]))
}

describe('the tray', () => {
  it('DSK-9 can end the practice, and keeps its menu while the pointer freezes the work', () => {
    const during = (work: 'working' | 'frozen'): TrayModel =>
      modelOf({
        ...answers({ state: 'unused' }),
        practice: { name: 'Practice', consent: 'p', work },
      } as AgentStatus)
    const [working, frozen] = [during('working'), during('frozen')]
    expect([working.icon, frozen.icon]).toEqual(['working', 'waiting'])
    expect(frozen.items).toEqual(working.items)
    expect(flatten(frozen.items)).toContainEqual(
      expect.objectContaining({ act: { type: 'revoke', consent: 'p' } }),
    )
  })

  it('GOV-9 names a transfer in the menu, and has its changing figures only in the tooltip', () => {
    const reasons = [{ ...inUse, code: 'work/transferring', source: 'work', action: 'wait' } as const]
    const transfer = {
      direction: 'upload',
      kind: 'result',
      count: 1,
      totalBytes: 3e7,
      bytesPerSecond: 250_000,
      limit: 'line',
    } as const
    const at = (bytes: number): TrayModel =>
      modelOf(answers({ reasons, transfers: [{ ...transfer, bytes }] }))
    expect(labels(at(5e6).items).slice(0, 2)).toEqual([
      'Your computer is transferring data.',
      'Sending results. Limited by the network.',
    ])
    expect(at(5e6).tip).toContain('5 MB of 30 MB · about 2 minutes left')
    expect(at(6e6).items).toEqual(at(5e6).items)
  })

  it('DSK-1 DIS-5 offers to review or decline a waiting invitation, but not an answered, expired or self-written one', () => {
    const invitation = {
      ...consent,
      live: false,
      phase: 'invited',
      author: 'r',
      requester: 'r',
      expires: Date.now() + 3_600_000,
    } as const
    const status = answers({ state: 'unused' }, [
      { ...invitation, name: 'Reef\nAtlas' },
      { ...invitation, phase: 'refused' },
      { ...invitation, expires: 1 },
      { ...invitation, author: 'me' },
    ])
    expect(listQuestions(status, messages, Date.now())).toHaveLength(1)
    expect(modelOf(status).icon).toBe('asking')
    expect(modelOf(status).items[1]).toMatchObject({
      label: '“Reef Atlas” asks for your idle computer.',
      items: [
        { label: 'Review…', act: { type: 'prompt', screen: 'c1' } },
        { label: 'Decline', act: { type: 'decline', consent: 'c1' } },
        { type: 'line' },
        { label: 'No consent is in force, so nothing runs.' },
      ],
    })
  })

  it.each([
    [
      answers({ state: 'working', running: [running] }),
      'working',
      `Your computer is helping “Reef Atlas”.\n${messages.now.working}`,
    ],
    [
      answers({ state: 'paused', until: tonight }),
      'paused',
      'You paused Askee until 21:09.\nNothing runs until then. Work resumes automatically.',
    ],
    [
      answers({ state: 'paused', until: tonight, next: tonight + 3_600_000 }),
      'paused',
      'You paused Askee until 21:09.\nNothing runs. Your hours allow work again at 22:09.',
    ],
    [answers({ state: 'paused' }), 'paused', `${messages.now.pausedOpen}\n${messages.now.pausedOpenWhy}`],
    [answers({}), 'waiting', 'Your computer waits for work.\nNo project has work for this computer now.'],
    [
      answers({ reasons: [inUse] }),
      'waiting',
      'Your computer waits.\nYou are using it. Work resumes when you have been away for 10 minutes.',
    ],
    [
      answers({ next: tonight, reasons: [{ ...inUse, code: 'rules/hours', threshold: null }] }),
      'waiting',
      'Your computer waits.\nIt is outside the hours you allow. Work resumes at 21:09.',
    ],
    [
      answers({ state: 'unused' }),
      'unasked',
      'Nobody may use this computer.\nNo consent is in force, so nothing runs.',
    ],
    [
      { agent: 'gone', since: tonight, why: 'disk full', willRestart: true },
      'problem',
      'Askee failed at 21:09.\nIt restarts by itself. disk full',
    ],
    [{ agent: 'stopped' }, 'stopped', 'You quit Askee.\nNothing runs until you start it again.'],
  ] as const)('DSK-1 shows each agent state as an icon and a sentence: %#', (status, icon, tip) => {
    expect(modelOf(status)).toMatchObject({ icon, tip })
  })

  it('DSK-1 offers only the actions that are possible in the current state', () => {
    const acts = (status: AgentStatus) => labels(modelOf(status).items.filter(({ type }) => type !== 'text'))
    const working = acts(answers({ state: 'working', running: [running] }, [consent]))
    expect(working).toEqual(
      expect.arrayContaining(['15 minutes', 'after the running tasks', 'End a consent', '“Reef Atlas”']),
    )
    expect(working).not.toContain('Resume')
    expect(acts(answers({ state: 'paused' }, [consent]))).toContain('Resume')
    expect(acts({ agent: 'gone', since: 0, why: null, willRestart: false })).toEqual(
      expect.arrayContaining(['Start it again', 'Quit Askee']),
    )
    expect(acts(answers({ state: 'unused' }))).not.toContain('Pause')
    expect(acts(answers({ reasons: [inUse] }))).toContain('Work now for 30 minutes')
    const anyway = { ...inUse, code: 'person/run-anyway', source: 'person', action: 'work' } as const
    expect(acts(answers({ state: 'working', reasons: [anyway] }))).toContain('Keep to the rules')
  })

  it('DSK-1 has the same nine rows in every state', () => {
    const expiring = { ...consent, expires: tonight, isTrial: false, continuesForMs: 1000 }
    const excluded = { ...inUse, code: 'admission/quarantined', source: 'work', action: 'wait' } as const
    for (const status of [
      answers({ state: 'working', running: [running] }, [consent]),
      answers({ state: 'paused' }, [consent], [expiring, expiring]),
      answers({ reasons: [excluded] }, [consent]),
      answers({ state: 'unused' }),
      { agent: 'starting' },
      { agent: 'stopped' },
    ] as const) {
      expect(modelOf(status).items.map((item) => (item.type === 'line' ? '-' : item.label))).toEqual([
        expect.any(String),
        expect.stringMatching(/^.{1,80}$/),
        '-',
        'Pause',
        expect.stringMatching(/^(Resume|Start Askee)$/),
        'End a consent',
        '-',
        'Scan a code on the screen',
        'Open Askee',
        'Settings',
        'Help',
        'Quit Askee',
      ])
    }
  })

  it('DSK-4 shows the two rule switches, and a click reverses one', () => {
    const items = flatten(modelOf(answers({}, [consent])).items)
    expect(items.filter((item) => item.type === 'act' && item.act.type === 'rules')).toMatchObject([
      { label: 'Only when plugged in', isChecked: false, act: { change: { pluggedInOnly: true } } },
      { label: 'Quiet', isChecked: true, act: { change: { quiet: false } } },
    ])
  })

  it("DSK-1 keeps a requester's name short and on one line", async () => {
    // Mostly low code points, because most others are unassigned and get removed. The unit `binary` takes a second to build.
    const unit = fc
      .oneof(
        { arbitrary: fc.nat(0x2fff), weight: 8 },
        fc.nat(0x10ffff),
        fc.constantFrom(0xfeff, 0x1f600, 0xe0041),
      )
      .map((point) => String.fromCodePoint(point))
    await fc.assert(
      fc.property(fc.string({ unit, maxLength: 100, size: 'max' }), (name) => {
        const status = answers({ state: 'working', running: [{ ...running, name }] }, [{ ...consent, name }])
        for (const label of labels(modelOf(status).items)) {
          expect(label).not.toMatch(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u)
          expect([...label].length).toBeLessThan(80)
        }
      }),
    )
  })
})

describe('a consent that expires', () => {
  const shown = (change: Partial<ExpiringConsentView>): string[] => {
    const expiring = { ...consent, expires: tonight, isTrial: false, continuesForMs: 1000, ...change }
    const { icon, items } = modelOf(answers({}, [], [expiring]))
    const actions = flatten(items).flatMap((item) =>
      item.type === 'act' && 'consent' in item.act ? [item.act.type] : [],
    )
    return [icon, ...actions]
  }

  it('DSK-4 DSH-1 can be continued with one click, before and after its end, while the project still invites', () => {
    expect(shown({})).toEqual(['asking', 'continue', 'dismiss'])
    expect(shown({ live: false })).toEqual(['asking', 'continue', 'dismiss'])
    expect(shown({ continuesForMs: null })).toEqual(['asking', 'dismiss'])
  })

  it('DSK-4 asks for an answer to a trial only when it has ended', () => {
    expect(shown({ isTrial: true })).toEqual(['waiting', 'continue'])
    expect(shown({ isTrial: true, live: false })).toEqual(['asking', 'continue', 'dismiss'])
  })
})

describe('starting at login', () => {
  const isSetAfter = async (
    statuses: AgentStatus[],
    { isOpen = false, invitations = 0, campaigns = 0 } = {},
  ) => {
    let isSet = true
    const follow = createLoginItemRelease(
      {
        inbox: async () => ({ isOpen, waiting: [], blocked: [] }),
        campaigns: async () => Array(campaigns),
        invitations: async () => Array(invitations),
      },
      { isSet: () => isSet, set: (value) => (isSet = value) },
      { set() {} },
    )
    for (const status of statuses) await follow(status)
    return isSet
  }
  const [helping, ended] = [answers({}, [consent]), answers({}, [{ ...consent, live: false }])]

  it('DSK-4 ends with the last consent', async () => {
    expect(await isSetAfter([helping, ended])).toBe(false)
  })

  it('DSK-4 stays on while anything needs it, or if the user chose it without a consent', async () => {
    const expired = { ...consent, live: false, isTrial: false, continuesForMs: 1000 }
    expect(await isSetAfter([helping, answers({}, [], [expired])])).toBe(true)
    expect(await isSetAfter([helping, { agent: 'stopped' }])).toBe(true)
    expect(await isSetAfter([helping, ended], { isOpen: true })).toBe(true)
    expect(await isSetAfter([helping, ended], { invitations: 1 })).toBe(true)
    expect(await isSetAfter([helping, ended], { campaigns: 1 })).toBe(true)
    expect(await isSetAfter([ended, ended])).toBe(true)
  })
})
