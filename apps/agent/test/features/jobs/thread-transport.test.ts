import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { MessageChannel } from 'node:worker_threads'
import { createClient, ROUTES } from '@askee/client'
import { AskeeError } from '@askee/core'
import { expect, it, onTestFinished } from 'vitest'
import { createThreadTransport, serveThread } from '../../../src/features/jobs/thread-transport.ts'
import { DirectRoutes } from '../../../src/http/direct-transport.ts'
import { type RouteHandlers, StreamedResponse } from '../../../src/http/register-routes.ts'

/** The client of a job's thread, for an agent that has only these handlers. */
function connect(handlers: Partial<RouteHandlers<typeof ROUTES>>) {
  const routes = new DirectRoutes()
  routes.add(handlers, ROUTES)
  const { port1, port2 } = new MessageChannel()
  serveThread(port1, routes.transport)
  onTestFinished(() => port1.close())
  return createClient(createThreadTransport(port2))
}

it('CMP-26 a job uploads to its own agent from a buffer that it reuses', async () => {
  const client = connect({
    sendInput: async ({ headers, body }) => ({
      digest: `${headers['content-length']} ${await text(body as never)}`,
    }),
  })
  async function* pieces() {
    const piece = Buffer.alloc(2)
    for (const letter of 'abc') yield piece.fill(letter)
  }
  expect(await client.sendInput(6, pieces())).toBe('6 aabbcc')
})

it('CMP-26 a job gets the errors of its own agent, and of its own source, with their codes', async () => {
  const client = connect({
    sendInput: async ({ body }) => ({ digest: await text(body as never) }),
    submit: ({ body }) => ({ id: body.purpose }),
  })
  await expect(client.submit({} as never)).rejects.toMatchObject({ code: 'codec/schema' })
  async function* unreadable() {
    yield Buffer.from('a')
    throw new AskeeError('cli/usage', 'the file has changed')
  }
  await expect(client.sendInput(2, unreadable())).rejects.toMatchObject({ code: 'cli/usage' })
})

it('CMP-26 a handler learns that a job no longer follows its results', async () => {
  const ended = Promise.withResolvers<void>()
  const client = connect({
    results({ signal }) {
      async function* lines() {
        yield '{"type":"undecidable","index":3,"reason":""}\n'
        await once(signal, 'abort')
        ended.resolve()
      }
      return new StreamedResponse('application/x-ndjson', lines())
    },
  })
  const results = client.results('a')
  expect((await results.next()).value).toMatchObject({ index: 3 })
  await results.return(undefined)
  await ended.promise
})
