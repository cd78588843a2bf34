import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'

/** Linux lists each TCP connection's owner in these files. Dual-stack sockets are in the second. */
const TABLES = ['/proc/net/tcp', '/proc/net/tcp6']
/** The columns of the local address, the remote address and the user ID. */
const [LOCAL, REMOTE, USER] = [1, 2, 7]

/** Whether this IPv4 connection was opened by a local user other than the agent's user and root. False if that is unknown. */
export async function isOpenedByAnotherUser(socket: Socket): Promise<boolean> {
  const { remoteAddress = '', remotePort = 0, localAddress = '', localPort = 0 } = socket
  const [from, to] = [formatEndpoint(remoteAddress, remotePort), formatEndpoint(localAddress, localPort)]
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

/** Formats an endpoint as /proc/net/tcp does: the address in host byte order and the port, in hexadecimal. */
function formatEndpoint(address: string, port: number): string {
  const bytes = Uint8Array.from(address.split('.').map(Number))
  const [number = 0] = bytes.length === 4 ? new Uint32Array(bytes.buffer) : []
  const hex = (value: number, digits: number): string =>
    value.toString(16).toUpperCase().padStart(digits, '0')
  return `${hex(number, 8)}:${hex(port, 4)}`
}
