import type { NodeStatusView, OwnInvitationView } from '@askee/client'
import { makeCommandsPasteable, withNpxPrefix } from '../../terminal/hints.ts'
import { formatBootstrapPeers } from '../agent/bootstrap-peers.ts'

const REACH_NOTES = {
  internet:
    'The code names no relay, so it fails for volunteers outside a firewall. If this port is open to all, name it with --announce.',
  network: 'Only computers in your own network can reach this one. Volunteers elsewhere cannot use the code.',
  machine: 'Only this computer can reach the address in the code. Volunteers elsewhere cannot use it.',
}

/** Explains how to become reachable from the internet, if this node is not. */
export function reachWarning(
  { reach, route }: OwnInvitationView,
  { firstPeers, peers }: NodeStatusView,
): string[] {
  if (reach === 'internet' && route !== 'direct') return []
  if (reach === 'network' && route === 'relay') {
    return [
      'warning: Your relay has only a private address. Volunteers outside its network cannot use the code.',
      '  If a public address leads to the relay, start the relay with --announce and that address.',
    ]
  }
  const failed = firstPeers.filter(({ state }) => state === 'failed')
  return [
    `warning: ${REACH_NOTES[reach]}`,
    ...(failed.length === 0 ? [] : formatBootstrapPeers(failed, peers.length, 9)),
    withNpxPrefix('  For people elsewhere, put the project on a server: askee help researchers/inviting'),
    '  Without one you need a relay. Ask a colleague for the address of theirs, or run one.',
    withNpxPrefix(
      '  On any computer with a public address: askee start --relay --listen /ip4/0.0.0.0/tcp/4001',
    ),
    withNpxPrefix(
      '  Its address is /ip4/PUBLIC-ADDRESS/tcp/4001/p2p/ID. To print the ID there: askee status --id',
    ),
    '  Restart this agent with --bootstrap and that address, then create the invitation again.',
    makeCommandsPasteable('  Or enter that address in the window, under Settings: askee ui'),
    '  For firewalls, port 443 and forwarded ports, see askee help operators/reaching-each-other',
  ]
}
