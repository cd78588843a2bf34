import type { ConsentView, WorkStateView } from '@askee/client'
import { getMessages } from '@askee/dashboard/i18n'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { AgentStatus } from '../src/agent/status.ts'
import { loadMessages } from '../src/tray/language.ts'
import { buildTrayModel, listConsentRequests, type TrayItem } from '../src/tray/model.ts'

const context = { messages: getMessages('en'), startsAtLogin: false }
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

function answers(state: Partial<WorkStateView>, consents: readonly ConsentView[] = []): AgentStatus {
  return { agent: 'answers', state: { ...idle, ...state }, consents }
}

function labels(items: readonly TrayItem[]): string[] {
  return items.flatMap((item) =>
    item.type === 'line' ? [] : item.type === 'more' ? [item.label, ...labels(item.items)] : [item.label],
  )
}

describe('the tray', () => {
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
    expect(listConsentRequests(status, context.messages)).toMatchObject([{ isUnread: true }])
    expect(buildTrayModel(status, context).items.slice(3, 6)).toMatchObject([
      { label: '“Reef Atlas” asks for your idle computer.' },
      { label: 'Review…', act: { type: 'open', screen: 'consent/c1' } },
      { label: 'Decline', act: { type: 'decline', consent: 'c1' } },
    ])
  })

  it("DSK-1 prefers the language chosen in the window to the system's language", async () => {
    const speaks = async (value: string | undefined, locale: string): Promise<string> => {
      const get = async ({ name }: { name?: string }) =>
        value !== undefined && name === 'askee.language' ? [{ name, value, sameSite: 'strict' as const }] : []
      return (await loadMessages({ get }, locale)).now.open
    }
    expect(await speaks('de', 'en-GB')).toBe(getMessages('de').now.open)
    expect(await speaks('en', 'de-AT')).toBe(getMessages('en').now.open)
    expect(await speaks(undefined, 'de-AT')).toBe(getMessages('de').now.open)
  })

  it.each([
    [
      answers({ state: 'working', running: [running] }),
      'working',
      'Your computer is helping “Reef Atlas”.\nYou can stop it at any time.',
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
    [answers({ state: 'paused' }), 'paused', 'You stopped all work.\nNothing runs until you resume it.'],
    [answers({}), 'waiting', 'Your computer waits for work.\nNo project that you allowed has work now.'],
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
      { agent: 'gone', since: tonight, why: 'disk full' },
      'problem',
      'Askee ended at 21:09.\nNothing runs. disk full',
    ],
    [{ agent: 'stopped' }, 'stopped', 'You stopped Askee.\nNothing runs until you start it again.'],
  ] as const)('DSK-1 shows each agent state as an icon and a sentence: %#', (status, icon, tip) => {
    expect(buildTrayModel(status, context)).toMatchObject({ icon, tip })
  })

  it('DSK-1 offers only the actions that are possible in the current state', () => {
    const acts = (status: AgentStatus) => labels(buildTrayModel(status, context).items)
    const working = acts(answers({ state: 'working', running: [running] }, [consent]))
    expect(working).toEqual(expect.arrayContaining(['15 minutes', 'Finish, then stop', 'End this consent']))
    expect(working).not.toContain('Resume')
    expect(acts(answers({ state: 'paused' }, [consent]))).toContain('Resume')
    expect(acts({ agent: 'gone', since: 0, why: null })).toEqual(
      expect.arrayContaining(['Start it again', 'Quit this icon']),
    )
    expect(acts(answers({ state: 'unused' }))).not.toContain('Pause')
    expect(acts(answers({ reasons: [inUse] }))).toContain('Run anyway for 30 minutes')
    const anyway = { ...inUse, code: 'person/run-anyway', source: 'person', action: 'work' } as const
    expect(acts(answers({ state: 'working', reasons: [anyway] }))).toContain('Keep to the rules')
  })

  it("DSK-1 keeps a requester's name short and on one line", () => {
    // Mostly low code points, because most others are unassigned and get removed. The unit `binary` takes a second to build.
    const unit = fc
      .oneof(
        { arbitrary: fc.nat(0x2fff), weight: 8 },
        fc.nat(0x10ffff),
        fc.constantFrom(0xfeff, 0x1f600, 0xe0041),
      )
      .map((point) => String.fromCodePoint(point))
    fc.assert(
      fc.property(fc.string({ unit, maxLength: 100, size: 'max' }), (name) => {
        const status = answers({ state: 'working', running: [{ ...running, name }] }, [{ ...consent, name }])
        for (const label of labels(buildTrayModel(status, context).items)) {
          expect(label).not.toMatch(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u)
          expect([...label].length).toBeLessThan(80)
        }
      }),
    )
  })
})

describe('a consent that is about to expire', () => {
  const HOUR = 3_600_000
  const renewals = (hoursLeft: number, hoursInAll: number, renewalsLeft = 1): TrayItem[] => {
    const expires = Date.now() + hoursLeft * HOUR
    const expiring = { ...consent, expires, changed: expires - hoursInAll * HOUR, renewalsLeft }
    const { items } = buildTrayModel(answers({}, [expiring]), context)
    return items.filter((item) => item.type === 'act' && item.act.type === 'renew')
  }

  it('DSH-1 triggers a renewal prompt when three days or a quarter of its lifetime remain, whichever is less', () => {
    expect(renewals(71, 720)).toMatchObject([{ act: { consent: 'c1' } }])
    expect(renewals(1, 8)).toHaveLength(1)
    expect([...renewals(73, 720), ...renewals(3, 8)]).toEqual([])
  })

  it('DSH-1 triggers no renewal prompt if it has used up its renewals', () => {
    expect(renewals(1, 720, 0)).toEqual([])
  })
})
