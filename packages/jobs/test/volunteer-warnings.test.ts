import type { VolunteerWarningsView } from '@askee/client'
import { describe, expect, it } from 'vitest'
import { reportVolunteerWarnings } from '../src/campaign/volunteer-warnings.ts'
import type { JobEvent } from '../src/events.ts'

const SILENT = { alarms: async () => [], expiries: async () => [] }

/** Returns the messages that a job emits if the agent gives these responses. */
async function report(...responses: (string[] | Error)[]): Promise<unknown[]> {
  const events: JobEvent[] = []
  const volunteerWarnings = async (): Promise<VolunteerWarningsView> => {
    const issuers = responses.shift() ?? []
    if (issuers instanceof Error) throw issuers
    return {
      total: issuers.length,
      warnings: issuers.map((issuer) => ({ issuer, message: issuer }) as never),
    }
  }
  await reportVolunteerWarnings({ ...SILENT, volunteerWarnings }, (event) => events.push(event))[
    Symbol.asyncDispose
  ]()
  return events.map((event) => 'message' in event && event.message)
}

describe('warnings about volunteers in a job', () => {
  it('TRU-6 include those that appear at its end, each once, and at most three', async () => {
    expect(await report(['a', 'b'], ['b', 'c', 'd'])).toEqual(['a', 'b', 'c'])
  })

  it('TRU-6 do not fail it if the agent cannot answer', async () => {
    expect(await report(new Error('no such route'), ['a'])).toEqual(['a'])
  })
})

it('BEH-7 a job emits each open alarm once, with the computer’s name and the command that answers it', async () => {
  const events: JobEvent[] = []
  const alarm = {
    id: 'a',
    kind: 'volunteer-impostor',
    node: 'node',
    name: 'Kitchen',
    at: 0,
    details: ['Why.'],
    answers: [],
  }
  const client = {
    alarms: async () => [alarm],
    volunteerWarnings: () => Promise.reject(new Error('no answer')),
  }
  await reportVolunteerWarnings({ ...SILENT, ...client }, (event) => events.push(event))[
    Symbol.asyncDispose
  ]()
  expect(events).toMatchObject([
    { code: 'open-alarm', message: expect.stringMatching(/posing as "Kitchen".*Why\. .*askee alarms$/) },
  ])
})

it('DSK-4 a job emits each expiry once', async () => {
  const events: JobEvent[] = []
  const expiry = { id: 'a', kind: 'volunteer-consents', at: 0, hasExpired: false, count: 1, message: 'Soon.' }
  const client = {
    expiries: async () => [expiry],
    volunteerWarnings: async () => ({ total: 0, warnings: [] }),
  }
  await reportVolunteerWarnings({ ...SILENT, ...client }, (event) => events.push(event))[
    Symbol.asyncDispose
  ]()
  expect(events).toMatchObject([{ code: 'expiry', message: 'Soon.' }])
})
