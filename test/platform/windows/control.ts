import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { type ControlClient, controlAddress, createControlClient } from '@askee/client'
import { waitForCondition } from '../../fixtures/mesh.ts'
import { startInWine, toWindowsPath, WINDOWS_NODE_EXECUTABLE, WINE_DRIVE_DIRECTORY } from './wine.ts'

const FORWARD = `const net = require('net')
net.createServer((outer) => {
  const inner = net.connect(process.argv[1])
  for (const [from, to] of [[outer, inner], [inner, outer]]) from.on('error', () => to.destroy()).pipe(to)
}).listen(0, '127.0.0.1', function () { console.log(this.address().port) })`

/**
 * Connects to the Windows agent that uses this data directory. Linux cannot open the agent's named pipe, so the connection is
 * forwarded over TCP.
 */
export async function connectToWindowsAgent(data: string): Promise<ControlClient> {
  const pipe = controlAddress(toWindowsPath(join(data, 'control.sock')), 'win32')
  const forwarder = startInWine([WINDOWS_NODE_EXECUTABLE, '-e', FORWARD, pipe])
  await waitForCondition('the forwarder', async () => forwarder.output().stdout.endsWith('\n'))
  const port = Number(forwarder.output().stdout)
  const socket = join(mkdtempSync(join(WINE_DRIVE_DIRECTORY, 'streams/control-')), 'socket')
  const server = createServer((outer) => pipeline(outer, connect(port, '127.0.0.1'), outer, () => undefined))
  await once(server.listen(socket).unref(), 'listening')
  return createControlClient(socket)
}

export function isReachable(client: ControlClient): Promise<boolean> {
  return client.state().then(
    () => true,
    () => false,
  )
}
