/**
 * Asks an agent to stop while it has no control socket, as during its start. On Windows, a signal from another process kills at
 * once, and a process id cannot be verified. There, a named pipe of the agent takes the place of SIGTERM.
 */
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import type { AgentProcess } from './agent-process.ts'
import { controlAddress } from './control-address.ts'

/** Makes this process handle {@link sendStopSignal} like SIGTERM. */
export function listenForStopSignal(data: string): void {
  if (process.platform !== 'win32') return
  const ignore = (): void => undefined
  // Every user may connect to a named pipe, but only its owner and administrators may write to it.
  const server = createServer((socket) => {
    socket.unref().on('error', ignore)
    socket.once('data', () => process.emit('SIGTERM'))
  })
  server.on('error', ignore).listen(pipeOf(data, process.pid)).unref()
}

/** Returns whether the agent has received the request, or is known to be stopping already. */
export async function sendStopSignal(agent: AgentProcess, data: string): Promise<boolean> {
  if (process.platform !== 'win32') {
    // A second signal would kill an agent that is stopping.
    if (agent.isVerified && agent.phase !== 'stopping') process.kill(agent.pid, 'SIGTERM')
    return agent.isVerified
  }
  return new Promise((resolve) => {
    const socket = connect(pipeOf(data, agent.pid)).on('error', () => resolve(false))
    socket.write('stop', (error) => {
      socket.destroy()
      resolve(!error)
    })
  })
}

function pipeOf(data: string, pid: number): string {
  return controlAddress(join(data, `stop-${pid}`))
}
