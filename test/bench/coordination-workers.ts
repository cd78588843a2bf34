import { fork } from 'node:child_process'
import { once } from 'node:events'
import type { Mesh } from '@askee/core'
import { startWorkers } from '../../packages/requester/bench/coordination.ts'
import { libp2pMeshFactory } from './libp2p-factory.ts'
import { withEncryptedSessions } from './sealed-factory.ts'

/** Starts the workers of M-1 in another process, so that their CPU time is not counted. Returns a function that stops them. */
export async function forkWorkers(requester: Mesh): Promise<() => Promise<void>> {
  const child = fork(import.meta.filename, requester.addresses())
  const exited = once(child, 'exit')
  const [first] = await Promise.race([once(child, 'message'), exited])
  if (first !== 'ready') throw new Error(`the workers' process ended with ${first}`)
  return async () => {
    if (child.connected) child.disconnect()
    await exited
  }
}

if (import.meta.main) {
  const disconnected = once(process, 'disconnect')
  const stop = await startWorkers(withEncryptedSessions(libp2pMeshFactory(process.argv.slice(2))))
  process.send?.('ready')
  await disconnected
  await stop()
  process.exit(0)
}
