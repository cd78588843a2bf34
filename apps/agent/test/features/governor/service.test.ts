import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createControlClient, type EventView } from '@askee/client'
import { errorCode } from '@askee/core'
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import type { Agent } from '../../../src/index.ts'

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
const dataDirectory = join(mesh.directory, 'agent')
const remembered = join(dataDirectory, 'remembered')
let agent: Agent | undefined
afterEach(async () => {
  await agent?.stop()
  agent = undefined
})
afterAll(() => mesh.stop())

async function start() {
  agent = await mesh.host('agent')
  return createControlClient(agent.socket)
}

async function next(events: AsyncGenerator<EventView>): Promise<EventView> {
  const { value, done } = await events.next()
  if (done === true) throw new Error('the stream ended')
  return value
}

describe('the governor service', () => {
  it('GOV-4 admits no work while the worker restores its tasks, before the rules are loaded', async () => {
    await start()
    const worker: Agent['worker'] = Object.getPrototypeOf(agent?.worker)
    await agent?.stop()
    const [admit, restore] = [vi.spyOn(worker, 'admit'), vi.spyOn(worker, 'start')]
    await start()
    const [restoredAt = 0] = restore.mock.invocationCallOrder
    const lastBefore = admit.mock.invocationCallOrder.findLastIndex((order) => order < restoredAt)
    expect(admit.mock.calls[lastBefore]).toEqual(['nothing'])
    expect(admit.mock.calls.at(-1)).not.toEqual(['nothing'])
    vi.restoreAllMocks()
  })

  it('DSH-2 GOV-4 streams every state change, including those that a client missed while disconnected', async () => {
    const client = await start()
    const [first, second] = [new AbortController(), new AbortController()]
    const events = client.events(first.signal)
    let isTold = false
    const nextEvent = next(events).finally(() => {
      isTold = true
    })
    // The stream starts when the agent receives the request, so an earlier pause is not in it.
    while (!isTold) {
      await client.pause({ until: 'tomorrow' })
      await client.resumeWork()
    }
    const { id, type, state } = await nextEvent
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

  it.each(['onCompleted', 'onSettled'] as const)(
    'DSH-2 streams an event after %s, even if the task was too short to change the state',
    async (subscription) => {
      await start()
      const subscribe = vi.spyOn(Object.getPrototypeOf(agent?.worker), subscription)
      onTestFinished(() => subscribe.mockRestore())
      await agent?.stop()
      const client = await start()
      const abort = new AbortController()
      const events = client.events(abort.signal)
      let event: EventView | undefined
      void next(events).then((first) => (event = first))
      const task = {
        requester: agent?.node,
        campaign: 'short',
        purpose: 'short',
        task: 0,
        verdict: 'accepted',
      }
      // The stream starts when the agent receives the request.
      while (event === undefined) {
        for (const [listener] of subscribe.mock.calls as [(task: unknown) => void][]) listener(task)
        await client.state()
      }
      expect(event).toMatchObject({ type: 'state', running: [] })
      abort.abort()
      await events.next().catch(() => undefined)
    },
  )

  it('GOV-4 stays paused and reports the error when the pause cannot be stored', async () => {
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

  it('GOV-4 pauses work when the stored user override is unreadable', async () => {
    rmSync(remembered, { recursive: true })
    mkdirSync(remembered)
    writeFileSync(join(remembered, 'governor.sealed'), 'damaged')
    await start()
    await agent?.stop()
    // Also after another restart, until the user resumes.
    const client = await start()
    expect((await client.state()).reasons[1]).toMatchObject({ code: 'person/paused', until: null })
    expect((await client.resumeWork()).reasons).toHaveLength(1)
  })
})
