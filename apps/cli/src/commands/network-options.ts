import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { AgentInit } from '@askee/agent'
import { type Command, InvalidArgumentError } from 'commander'
import { usageError } from '../exit.ts'
import { readFileArgument } from './files.ts'

export interface NetworkOptions {
  listen?: string[]
  announce?: string[]
  tlsCert?: string
  tlsKey?: string
}

/** Adds the options for announcing a public address and for listening with TLS. */
export function addNetworkOptions(command: Command): Command {
  return command
    .option(
      '--announce <multiaddr>',
      'public address of a reverse proxy or forwarded port that leads here; repeatable',
      announced,
    )
    .option('--tls-cert <file>', 'certificate chain (PEM) for a --listen address that ends in /tls/ws')
    .option('--tls-key <file>', 'private key (PEM) of that certificate')
}

/**
 * The agent's configuration for these options.
 * @throws AskeeError `cli/usage` if a TLS listener has no usable certificate
 */
export async function loadNetworkConfig(
  options: NetworkOptions,
): Promise<Pick<AgentInit, 'announce' | 'tls'>> {
  const { listen = [], announce = [], tlsCert, tlsKey } = options
  const secure = listen.find((address) => /\/(tls\/ws|wss)$/.test(address))
  if (secure === undefined) {
    if (tlsCert === undefined && tlsKey === undefined) return { announce }
    throw usageError('a certificate needs an address for TLS, such as --listen /ip4/0.0.0.0/tcp/443/tls/ws')
  }
  if (tlsCert === undefined || tlsKey === undefined) {
    throw usageError(
      `${secure} needs --tls-cert and --tls-key. Behind a reverse proxy, listen on /ws instead`,
    )
  }
  const tls = { cert: await readPem(tlsCert), key: await readPem(tlsKey) }
  try {
    if (new X509Certificate(tls.cert).checkPrivateKey(createPrivateKey(tls.key))) return { announce, tls }
  } catch {
    // Reported below.
  }
  throw usageError(`${tlsCert} and ${tlsKey} are not a certificate and its unencrypted key in PEM format`)
}

async function readPem(path: string): Promise<string> {
  return Buffer.from(await readFileArgument(path)).toString()
}

function announced(text: string, previous: readonly string[] = []): string[] {
  const [, kind = '', host = '', port] =
    /^\/(ip4|ip6|dns[46]?)\/([\w.:-]+)\/tcp\/(\d+)(?:\/ws|\/wss|\/tls\/ws)?$/.exec(text) ?? []
  const isHost = kind.startsWith('dns') || kind === `ip${isIP(host)}`
  if (!isHost || !(Number(port) >= 1 && Number(port) <= 65_535)) {
    throw new InvalidArgumentError(
      'expected an address like /dns4/relay.example.org/tcp/443/tls/ws or /ip4/192.0.2.1/tcp/4001',
    )
  }
  return [...previous, text]
}
