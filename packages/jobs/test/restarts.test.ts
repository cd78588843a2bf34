import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { expect, it } from 'vitest'
import { retryAcrossAgentRestarts } from '../src/campaign/restarts.ts'
import { emit } from './context.ts'

it('CMP-9 CLI-1 a run continues after its agent restarts', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'askee-run-restarts-'))
  const socket = join(directory, 'control.sock')
  const listen = (server: ReturnType<typeof createServer>): Promise<void> =>
    new Promise((resolve) => server.listen(socket, resolve))
  const dying = createServer((_, answer) => {
    answer.write('{', () => {
      dying.close()
      answer.destroy()
    })
  })
  const next = createServer((_, answer) => answer.end('{"type":"over","state":"finished"}\n'))
  try {
    await listen(dying)
    const client = createControlClient(socket)
    let polls = 0
    const status = (): Promise<never> => {
      polls += 1
      if (polls === 2) return listen(next) as Promise<never>
      return client.status() as Promise<never>
    }
    const follow = async (): Promise<void> => {
      for await (const _ of client.results('c'));
    }
    await retryAcrossAgentRestarts({ status }, follow, emit)
    expect(polls).toBe(2)
    const failing = (): Promise<void> => Promise.reject(new Error('something else'))
    await expect(retryAcrossAgentRestarts(client, failing, emit)).rejects.toThrow('something else')
  } finally {
    next.close()
    rmSync(directory, { recursive: true })
  }
})
