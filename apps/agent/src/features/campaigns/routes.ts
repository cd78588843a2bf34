import { Readable } from 'node:stream'
import { cancelSchema, submitSchema } from '@askee/client'
import type { Requester } from '@askee/compute'
import { AskeeError, type BlockStore, type Digest, type Fuel, isDigest, parse } from '@askee/core'
import type { FastifyInstance } from 'fastify'
import { goneOf, resultRoutes, sendCampaign } from './result-routes.ts'

/** Largest single module or input sent to the control API. */
export const MAX_BLOCK_BYTES = 64 * 1024 * 1024
/** Of one that comes as a stream: an input of a task. */
const MAX_STREAM_BYTES = 256 * 1024 * 1024

type ById = { Params: { id: string } }

/** Blocks in, campaigns out. An id may be cut short while it names one campaign alone. */
export function campaignRoutes(
  server: FastifyInstance,
  parts: { requester: Requester; blocks: BlockStore },
): void {
  const { requester, blocks } = parts
  server.addContentTypeParser(
    'application/octet-stream',
    { parseAs: 'buffer', bodyLimit: MAX_BLOCK_BYTES },
    (_request, body, done) => done(null, body),
  )

  server.post('/v1/blocks', { bodyLimit: MAX_BLOCK_BYTES }, async (request) => {
    if (request.body !== undefined && !Buffer.isBuffer(request.body)) {
      throw new AskeeError('control/bad-request', 'expected application/octet-stream')
    }
    return { digest: await blocks.put(new Uint8Array(request.body ?? Buffer.alloc(0))) }
  })

  // As a stream, under the digest that its sender names: of any size that a task can have.
  server.register(async (server) => {
    server.removeContentTypeParser('application/octet-stream')
    server.addContentTypeParser('application/octet-stream', (_request, payload, done) => done(null, payload))
    server.post<{ Params: { digest: string } }>(
      '/v1/blocks/:digest',
      async ({ params, headers, body }, reply) => {
        const length = Number(headers['content-length'])
        if (!isDigest(params.digest) || !(body instanceof Readable) || !(length <= MAX_STREAM_BYTES)) {
          const text = `expected a digest, application/octet-stream and its length, at most ${MAX_STREAM_BYTES} bytes`
          throw new AskeeError('control/bad-request', text)
        }
        await blocks.receive(params.digest, length, body)
        return reply.status(204).send()
      },
    )
  })

  const held = async (digest: string): Promise<Uint8Array> => {
    const bytes = await blocks.get(digest as Digest)
    if (bytes === undefined) {
      throw new AskeeError(
        'control/unknown-block',
        `block ${digest} is not held here: send it to /v1/blocks first`,
      )
    }
    return bytes
  }

  server.post('/v1/campaigns', { bodyLimit: MAX_BLOCK_BYTES }, async (request) => {
    const body = parse(request.body, submitSchema)
    const id = await requester.submit({
      purpose: body.purpose,
      kind: body.kind,
      module: await held(body.module),
      inputs: body.inputs.map((input) =>
        typeof input === 'string' ? (input as Digest) : new Uint8Array(Buffer.from(input.base64, 'base64')),
      ),
      resources: {
        fuel: BigInt(body.resources.fuel) as Fuel,
        memoryBytes: body.resources.memoryBytes,
        outputBytes: body.resources.outputBytes,
        wallTime: body.resources.wallTimeMs,
      },
      f: body.f,
      engines: body.engines,
      assurance: body.assurance,
      provisional: body.provisional,
      ...(body.check !== undefined && { check: await held(body.check) }),
      ...(body.prove !== undefined && { prove: body.prove }),
      claims: body.claims,
      deadline: body.deadlineMs,
      ...(body.deadlineFrom && { deadlineFrom: body.deadlineFrom }),
      ...(body.limits && { limits: body.limits }),
      ...(body.baseline && {
        baseline: { memoryBytes: body.baseline.memoryBytes, wallTime: body.baseline.wallTimeMs },
      }),
      minReputation: body.minReputation,
    })
    return { id }
  })

  server.get('/v1/campaigns', async () => requester.list())
  server.get<ById>('/v1/campaigns/:id', async ({ params }, reply) =>
    sendCampaign(reply, requester, requester.find(params.id)),
  )
  server.get<ById>('/v1/campaigns/:id/wait', async ({ params }, reply) => {
    const id = requester.find(params.id)
    await requester.ended(id, goneOf(reply))
    return sendCampaign(reply, requester, id)
  })
  server.post<ById>('/v1/campaigns/:id/cancel', async ({ params, body }, reply) => {
    const id = requester.find(params.id)
    const { reason, outputs } = parse(body, cancelSchema)
    await requester.cancel(id, reason)
    return sendCampaign(reply, requester, id, outputs)
  })
  resultRoutes(server, parts)
}
