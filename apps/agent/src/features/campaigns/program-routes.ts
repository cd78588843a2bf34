import { prepareProgramSchema } from '@askee/client'
import { AskeeError, type BlockStore, parse } from '@askee/core'
import { prepareTask } from '@askee/wasi'
import type { FastifyInstance } from 'fastify'
import { MAX_BLOCK_BYTES } from './routes.ts'

/** For clients that cannot make a task of a program themselves: they send what a compiler wrote. */
export function programRoutes(server: FastifyInstance, { blocks }: { readonly blocks: BlockStore }): void {
  server.post('/v1/programs', { bodyLimit: MAX_BLOCK_BYTES }, async ({ body, query }) => {
    if (!Buffer.isBuffer(body))
      throw new AskeeError('control/bad-request', 'expected application/octet-stream')
    const options = parse(query, prepareProgramSchema)
    const { module, kind, networkFunctions, warnings } = await prepareTask(body, {
      ...options,
      input: 'described',
    })
    return { module: await blocks.put(module), kind, networkFunctions, warnings }
  })
}
