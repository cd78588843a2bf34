import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient, type EventView } from '@askee/client'
import { errorCode } from '@askee/core'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { type Agent, DEFAULT_INIT, startAgent } from '../../../src/index.ts'

const dataDirectory = mkdtempSync(join(tmpdir(), 'askee-governing-'))
const remembered = join(dataDirectory, 'remembered')
let agent: Agent | undefined
afterEach(async () => {
  await agent?.stop()
  agent = undefined
})
afterAll(() => rmSync(dataDirectory, { recursive: true, force: true }))

async function start() {
  agent = await startAgent({
    ...DEFAULT_INIT,
    dataDirectory,
    listen: ['/ip4/127.0.0.1/tcp/0'],
    network: 'local',
    localDiscovery: 'off',
    executor: 'portable',
    logLevel: 'silent',
  })
  return createControlClient(agent.socket)
}

async function next(events: AsyncGenerator<EventView>): Promise<EventView> {
  const { value, done } = await events.next()
  if (done === true) throw new Error('the stream ended')
  return value
}

describe('the person and the agent', () => {
  it('DSH-2 GOV-4 hear of every other state, also what came while they were away', async () => {
    const client = await start()
    const [first, second] = [new AbortController(), new AbortController()]
    const events = client.events(first.signal)
    let isTold = false
    const told = next(events).finally(() => {
      isTold = true
    })
    // The stream begins when the agent has it; a pause before that is no event of it.
    while (!isTold) {
      await client.pause({ until: 'tomorrow' })
      await client.resumeWork()
    }
    const { id, type, state } = await told
    expect([type, state]).toEqual(['state', expect.any(String)])
    first.abort()
    await events.next().catch(() => undefined)
    await client.finish()
    const missed = client.events(second.signal, id)
    const isFinished = async (): Promise<boolean> =>
      JSON.stringify(await next(missed)).includes('person/finished')
    while (!(await isFinished()));
    const gone = client.events(second.signal, 'ffffffff-1')
    expect(await next(gone)).toMatchObject({ type: 'gap' })
    second.abort()
    await Promise.all([missed, gone].map((stream) => stream.next().catch(() => undefined)))
  })

  it('GOV-4 keep the work paused when the disk does not take the pause, and are told so', async () => {
    renameSync(remembered, `${remembered}.away`)
    writeFileSync(remembered, 'a file where a folder is needed')
    const client = await start()
    const refused = await client.pause({ forMs: 60_000 }).catch((error: unknown) => error)
    expect([errorCode(refused), String(refused)]).toEqual([
      'agent/not-written',
      expect.stringContaining(remembered),
    ])
    expect((await client.state()).reasons).toMatchObject([
      { code: 'consent/none' },
      { code: 'person/paused' },
    ])
  })

  it('GOV-4 do no work when nobody can tell what the person wished', async () => {
    rmSync(remembered, { recursive: true })
    mkdirSync(remembered)
    writeFileSync(join(remembered, 'governor.sealed'), 'damaged')
    await start()
    await agent?.stop()
    // Also after another restart, until the person says so.
    const client = await start()
    expect((await client.state()).reasons[1]).toMatchObject({ code: 'person/paused', until: null })
    expect((await client.resumeWork()).reasons).toHaveLength(1)
  })
})
