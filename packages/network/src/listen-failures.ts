import { createServer } from 'node:net'
import { AskeeError, errorText } from '@askee/core'

/** A configured address on which the node could not listen. */
export interface ListenFailure {
  readonly address: string
  readonly cause: 'address-not-local' | 'port-in-use' | 'permission-denied' | 'unsupported' | 'other'
  /** A sentence for the user with the address, the cause and the next step. */
  readonly message: string
}

/** Matches a TCP or WebSocket multiaddr and captures its family, host and port. */
export const TCP_ADDRESS_PATTERN = /^\/(ip4|ip6)\/([^/]+)\/tcp\/(\d+)(?:\/ws|\/wss|\/tls\/ws)?$/

function failure(address: string, cause: ListenFailure['cause'], reason: string): ListenFailure {
  return { address, cause, message: `cannot listen at ${address}: ${reason}.` }
}

/** Explains a failed bind. Returns undefined for the default address `::` on a machine without IPv6. */
export function explainBindFailure(address: string, error: unknown): ListenFailure | undefined {
  const [, , host = '', , port = ''] = address.split('/')
  const { code } = error as NodeJS.ErrnoException
  const failed = (cause: ListenFailure['cause'], reason: string) => failure(address, cause, reason)
  if (code === 'EADDRINUSE') {
    const remedy = 'Stop it, or listen on another port; 0 picks a free one'
    return failed('port-in-use', `another program uses port ${port}. ${remedy}`)
  }
  if (code === 'EADDRNOTAVAIL' || code === 'EAFNOSUPPORT') {
    const reason = `this computer has no address ${host}. 0.0.0.0 listens on all of its addresses`
    return host === '::' ? undefined : failed('address-not-local', reason)
  }
  if (code !== 'EACCES') return failed('other', `the system refuses it (${code ?? errorText(error)})`)
  return failed(
    'permission-denied',
    `this user may not use port ${port}. Any user may use ports from 1024 up`,
  )
}

/** Builds the listen failure for an address that no enabled transport supports. */
export function unsupportedAddressFailure(address: string): ListenFailure {
  const reason = 'expected a TCP address such as /ip4/0.0.0.0/tcp/4001, which may end in /ws'
  return failure(address, 'unsupported', reason)
}

/** Binds the port and releases it again. Returns the error if the bind fails. */
export function probePort(port: number, host: string): Promise<Error | undefined> {
  return new Promise((resolve) => {
    const probe = createServer()
    probe.once('error', resolve)
    probe.listen({ port, host, ipv6Only: true, exclusive: true }, () => probe.close(() => resolve(undefined)))
  })
}

/**
 * Checks that every listen address with a fixed port can be bound, because libp2p would silently start without it.
 * @throws AskeeError `mesh/cannot-listen` that names every such address that cannot be bound
 */
export async function assertFixedPortsFree(listen: readonly string[]): Promise<void> {
  const failures: ListenFailure[] = []
  for (const address of listen) {
    const [, , host = '', port = '0'] = TCP_ADDRESS_PATTERN.exec(address) ?? []
    const error = port === '0' ? undefined : await probePort(Number(port), host)
    const failed = error && explainBindFailure(address, error)
    if (failed !== undefined) failures.push(failed)
  }
  const [first] = failures
  if (first === undefined) return
  const message = failures.map(({ message }) => message).join('\n')
  throw new AskeeError('mesh/cannot-listen', message, { address: first.address, failures })
}
