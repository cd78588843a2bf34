import { AskeeError } from '@askee/core'
import { z } from 'zod'

const outdatedStatusSchema = z.object({ version: z.string().regex(/^0\.[0-6]\.\d{1,4}$/) })

/**
 * @param status an agent's response to `GET /v1/status`
 * @throws AskeeError `client/older-agent` if the agent is older than 0.7.0
 */
export function assertSupportedAgent(status: unknown): void {
  const version = outdatedStatusSchema.safeParse(status).data?.version
  if (version === undefined) return
  throw new AskeeError(
    'client/older-agent',
    `the agent runs Askee ${version}, but 0.7.0 or later is needed. Update Askee on its computer, then run askee stop and askee start there`,
    { version },
  )
}
