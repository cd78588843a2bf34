import { ConnectError, type DialFailureCause } from './transports/connect-error.ts'

/** A failed dial, explained for the user. */
export interface DialFailure {
  readonly cause: DialFailureCause
  /** What happened, as a clause without a final period. */
  readonly error: string
  /** What the user can do, in full sentences. */
  readonly remedy: string
}

const PORT_443 = 'ask for the address of a relay on port 443'
/** A captive portal answers in place of any server, or blocks all other ports. */
export const SIGN_IN_ADVICE = 'If this network has a sign-in page, as in a hotel, sign in with a browser.'

const REMEDIES: Readonly<Record<DialFailureCause, string>> = {
  'name-not-found':
    'Check the spelling and your connection. If this network requires a proxy, start the agent with HTTPS_PROXY set.',
  'no-route':
    'Check that this computer is online and the address is right. If this network requires a proxy, start the agent with HTTPS_PROXY set. On a Mac, allow Askee (or your terminal) in System Settings > Privacy & Security > Local Network.',
  refused: `Check that the agent there runs and listens on this port. If a firewall rejects the port, ${PORT_443}.`,
  timeout: `The computer is off, or a firewall blocks the port. Behind a firewall, ${PORT_443}, and set HTTPS_PROXY if this network requires a proxy. ${SIGN_IN_ADVICE}`,
  'private-address': 'If you trust this address, pass it to the agent with --bootstrap.',
  'unsupported-address': 'Use an address like /ip4/HOST/tcp/PORT/p2p/ID or /dns4/NAME/tcp/443/tls/ws/p2p/ID.',
  certificate: `Check this computer's clock, and tell the relay's operator. If your network inspects TLS, name its certificate file in NODE_EXTRA_CA_CERTS. ${SIGN_IN_ADVICE}`,
  'not-websocket': `Tell the relay's operator: the agent behind the web server is down, or the server does not forward WebSocket upgrades. ${SIGN_IN_ADVICE}`,
  'not-askee': `Check the port, and whether the address needs /ws or /tls/ws after it. ${SIGN_IN_ADVICE}`,
  full: 'Your agent tries again by itself. If this lasts, ask its owner to raise the limit with --max-connections, or for the address of another relay.',
  busy: 'Try again in a minute. A running agent does that by itself.',
  'wrong-peer':
    'Ask its owner for the current address or a new invitation. The id changes with the data directory.',
  'not-at-relay': 'Its computer is off, or no longer uses this relay. Ask its owner to start Askee.',
  'proxy-setting': 'Set it like HTTPS_PROXY=http://proxy.example.org:3128. SOCKS is not supported.',
  'proxy-unreachable':
    'Correct HTTPS_PROXY, or unset it if this network has no proxy, and restart the agent.',
  'proxy-login': 'Put the login into the variable: HTTPS_PROXY=http://USER:PASSWORD@HOST:PORT.',
  'proxy-refused': `Most proxies allow only port 443: ${PORT_443}, or ask your administrator to allow this one.`,
  'proxy-failed':
    'Check the address, and that the agent there runs. If it is inside your network, add it to NO_PROXY.',
  other: 'Check the address, and that the agent there runs.',
}

/** Patterns for the code, name and message of errors from Node and libp2p. The first match wins. */
const PATTERNS: readonly (readonly [RegExp, DialFailureCause, string])[] = [
  [/EAI_AGAIN/, 'name-not-found', 'the name could not be looked up'],
  [/ENOTFOUND|ENODATA/, 'name-not-found', 'the name was not found'],
  [/ENETUNREACH|EHOSTUNREACH|EADDRNOTAVAIL|EACCES|EPERM/, 'no-route', 'there is no route to this address'],
  [/ECONNREFUSED/, 'refused', 'the connection was refused'],
  [/CERT|SELF_SIGNED|UNABLE_TO_(GET|VERIFY)/, 'certificate', 'the TLS certificate is not valid'],
  [
    /UnexpectedPeer|does not match expected|InvalidCryptoExchange/,
    'wrong-peer',
    'a computer with another ID answers',
  ],
  [/Tried to dial self/, 'wrong-peer', "this is the agent's own id"],
  [
    /status (NO_RESERVATION|CONNECTION_FAILED)/,
    'not-at-relay',
    'the relay answers, but the peer is not connected to it',
  ],
  [/could not negotiate \/noise/, 'busy', 'the agent there is receiving too many new connections'],
  [/NoValidAddresses/, 'unsupported-address', 'this agent cannot dial this kind of address'],
  [/DialDenied/, 'private-address', 'the address is private, or the peer is blocked'],
  [/timeout|ETIMEDOUT|abort/i, 'timeout', 'no answer in time'],
  [
    /EncryptionFailed|UnexpectedEOF|ERR_SSL|HPE_|ECONNRESET/,
    'not-askee',
    'what answers is not an Askee agent',
  ],
]

/** Returns the cause and remedy of a dial error. If several addresses failed, it explains the first failure. */
export function explainDialFailure(thrown: unknown): DialFailure {
  if (thrown instanceof AggregateError && thrown.errors.length > 0)
    return explainDialFailure(thrown.errors[0])
  if (thrown instanceof ConnectError) return failure(thrown.kind, thrown.message)
  const { code = '', name = '', message = '' } = thrown as Partial<NodeJS.ErrnoException>
  const match =
    PATTERNS.find(([pattern]) => pattern.test(code)) ??
    PATTERNS.find(([pattern]) => pattern.test(`${name} ${message}`))
  if (match === undefined) return failure('other', message.slice(0, 200))
  const [, cause, text] = match
  return failure(cause, /^[A-Z_]+$/.test(code) && cause !== 'timeout' ? `${text} (${code})` : text)
}

function failure(cause: DialFailureCause, error: string): DialFailure {
  return { cause, error, remedy: REMEDIES[cause] }
}

/** The connection state of a bootstrap peer, or of a peer that the user dialled, for example by opening an invitation. */
export type BootstrapPeerStatus = { readonly address: string } & (
  | { readonly state: 'connected' | 'connecting' }
  | ({ readonly state: 'failed' } & DialFailure)
)
