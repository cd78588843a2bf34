/** The request with which a volunteer chooses or withdraws the name under which a project may thank it. */
import {
  decode,
  encode,
  type Mesh,
  type NodeId,
  type ProtocolLimits,
  type ProtocolName,
  type Startable,
} from '@askee/core'
import { replaceInvisible } from '@askee/core/text'
import { z } from 'zod'
import { PROJECT_LIMITS } from './content.ts'

export const CREDIT_PROTOCOL: ProtocolName = '/askee/project/credit/1'
export const CREDIT_LIMITS: ProtocolLimits = {
  ratePerSecond: 0.5,
  burst: 12,
  concurrency: 2,
  maxRequestBytes: 512,
  maxResponseBytes: 64,
}

/** One line without control or invisible characters. */
export const creditNameSchema = z
  .string()
  .max(PROJECT_LIMITS.creditNameLength)
  .overwrite((text) =>
    replaceInvisible(text.replace(/\s/g, ' '), () => '')
      .replace(/ +/g, ' ')
      .trim(),
  )
  .min(1)

/** Orders one volunteer's choices. It is the time of the choice, unless that of an earlier choice was later. */
const sequenceSchema = z.int().min(1).max(8.64e15)

export const creditRequestSchema = z.object({ name: creditNameSchema.nullable(), sequence: sequenceSchema })
/** `sequence` is that of the choice that the project now has. */
export const creditResponseSchema = z.object({ sequence: sequenceSchema })

/**
 * The researcher's side. The session authenticates the sender. It needs neither admission nor a consent, because a volunteer must
 * be able to withdraw its name after losing both.
 * @param store stores a choice unless it has a later one, and returns the sequence number of the one that it has then
 */
export function createCreditNameReceiver(
  mesh: Pick<Mesh, 'handle'>,
  store: (node: NodeId, choice: z.output<typeof creditRequestSchema>) => number,
): Startable {
  let close = (): void => {}
  return {
    async start() {
      close = mesh.handle(CREDIT_PROTOCOL, CREDIT_LIMITS, async ({ from, body }) =>
        encode({ sequence: store(from, decode(body, creditRequestSchema, CREDIT_LIMITS.maxRequestBytes)) }),
      )
    },
    stop: async () => close(),
  }
}
