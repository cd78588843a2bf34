import { type IncomingMessage, request } from 'node:http'
import { type ConnectOptions, connectTcpWithFallback, connectTls } from './connect.ts'
import { proxyFromEnvironment } from './proxy-settings.ts'

export interface HttpGetOptions extends Pick<ConnectOptions, 'allowPrivate' | 'signal'> {
  readonly accept: string
  /** Whether to look the name up without the resolver's search domains. */
  readonly isAbsoluteName?: boolean
}

/**
 * Sends a GET request, with the same proxy and certificate authorities as connections to peers. It follows no redirects.
 * The caller must read the response to its end or destroy it.
 */
export async function httpGet(url: URL, options: HttpGetOptions): Promise<IncomingMessage> {
  const { accept, allowPrivate, isAbsoluteName = false, signal } = options
  const isSecure = url.protocol === 'https:'
  const name = url.hostname.replace(/^\[|\]$/g, '')
  const proxy = proxyFromEnvironment()
  const host = isAbsoluteName && proxy === undefined ? `${name}.` : name
  const target = { host, port: Number(url.port || (isSecure ? 443 : 80)), allowPrivate, proxy, signal }
  const socket = await (isSecure ? connectTls(target, name) : connectTcpWithFallback(target))
  try {
    const headers = { host: url.host, accept, 'user-agent': 'askee' }
    const sent = request({ createConnection: () => socket, path: url.pathname + url.search, headers, signal })
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      // Node reports neither a response nor an error if the server switches protocols.
      const onUpgrade = (): void => reject(new Error('the server answers with another protocol than HTTP'))
      sent.once('response', resolve).once('upgrade', onUpgrade).on('error', reject).end()
    })
    return response.once('close', () => socket.destroy())
  } catch (error) {
    socket.destroy()
    throw error
  }
}
