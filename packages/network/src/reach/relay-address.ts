import { AskeeError } from '@askee/core'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { isRelayed } from './addresses.ts'

/** Matches the id of an Ed25519, RSA or secp256k1 key. libp2p's parser is not loaded before the mesh starts. */
const ENDS_IN_ID = /.\/p2p\/(?:12D3KooW|Qm|16Uiu2HA[km])[1-9A-HJ-NP-Za-km-z]{44}$/

/** @throws AskeeError `mesh/invalid-address` unless the text has a host and ends in the relay's id */
export function parseRelayAddress(text: string): Multiaddr {
  try {
    const address = multiaddr(text)
    if (ENDS_IN_ID.test(`${address}`) && !isRelayed(address)) return address
  } catch {
    // Reported below.
  }
  throw new AskeeError('mesh/invalid-address', "a relay's address has the form /ip4/HOST/tcp/PORT/p2p/ID")
}
