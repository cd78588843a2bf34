import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'

/** Linux tells the owner of each connection of this machine there; a socket for both families stands in the second. */
const TABLES = ['/proc/net/tcp', '/proc/net/tcp6']
/** Columns of a row: the own end, the other end, the user. */
const [LOCAL, REMOTE, USER] = [1, 2, 7]

/** Whether another user of this machine, and not root, made a connection that came over IPv4. False where the system does not tell. */
export async function isOfAnotherUser(socket: Socket): Promise<boolean> {
  const { remoteAddress = '', remotePort = 0, localAddress = '', localPort = 0 } = socket
  const [from, to] = [endOf(remoteAddress, remotePort), endOf(localAddress, localPort)]
  for (const table of TABLES) {
    const rows = (await readFile(table, 'latin1').catch(() => '')).split('\n')
    for (const row of rows) {
      const columns = row.trim().split(/\s+/)
      if (columns[LOCAL]?.endsWith(from) !== true || columns[REMOTE]?.endsWith(to) !== true) continue
      const user = Number(columns[USER])
      return user !== 0 && user !== process.getuid?.()
    }
  }
  return false
}

/** An address as the kernel writes it: the number as it lies in memory, and the port. */
function endOf(address: string, port: number): string {
  const bytes = Uint8Array.from(address.split('.').map(Number))
  const [number = 0] = bytes.length === 4 ? new Uint32Array(bytes.buffer) : []
  const hex = (value: number, digits: number): string =>
    value.toString(16).toUpperCase().padStart(digits, '0')
  return `${hex(number, 8)}:${hex(port, 4)}`
}
