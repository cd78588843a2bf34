import { AskeeError, utf8 } from '@askee/core'
import { expect, it } from 'vitest'
import { type ControlClient, createClient } from '../src/client.ts'

/** A client whose agent has this version. Apart from its status, it answers with `{}` or refuses with `code`. */
function connect(version: string, code?: string): ControlClient {
  return createClient(async ({ path }) => {
    const isStatus = path.startsWith('/v1/status')
    if (!isStatus && code !== undefined) throw new AskeeError(code, 'refused')
    return {
      bytes: async () => utf8(JSON.stringify(isStatus ? { version } : {})),
      parts: async function* () {},
    }
  })
}

it.each([
  ['its status', () => connect('0.6.0').status()],
  ['a missing route', () => connect('0.6.0', 'control/not-found').alarms()],
  ['an unknown field', () => connect('0.6.0', 'codec/schema').dial('address')],
  ['a response that lacks a field', () => connect('0.6.0').recoveryKey()],
])('OPS-7 an agent older than 0.7.0 is recognized by %s', async (_, request) => {
  await expect(request()).rejects.toMatchObject({
    code: 'client/older-agent',
    message: expect.stringMatching(/Askee 0\.6\.0, but 0\.7\.0 or later is needed\. Update Askee/),
  })
})

it.each(['0.7.0', '0.10.0', '1.0.0'])('OPS-7 the errors of an agent of %s are passed on', async (version) => {
  await expect(connect(version, 'control/not-found').alarms()).rejects.toMatchObject({ message: 'refused' })
})

it('OPS-7 an agent older than 0.7.0 can still be stopped', async () => {
  await expect(connect('0.1.0').stop()).resolves.toBeUndefined()
})
