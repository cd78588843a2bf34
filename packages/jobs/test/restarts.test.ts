import type { ControlClient } from '@askee/client'
import { AskeeError } from '@askee/core'
import { expect, it, vi } from 'vitest'
import { retryAcrossAgentRestarts } from '../src/campaign/restarts.ts'

it('CMP-2 gives up on work that breaks the connection every time', async () => {
  const client = { status: async () => ({}) } as unknown as ControlClient
  const work = vi.fn(() => Promise.reject(new AskeeError('client/cut', 'the connection was cut')))
  await expect(retryAcrossAgentRestarts(client, work, () => {}, 3)).rejects.toThrow('was cut')
  expect(work).toHaveBeenCalledTimes(3)
})
