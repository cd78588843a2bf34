import { buildFullLink } from '@askee/discovery'
import { expect, it } from 'vitest'
import { renderPageHtml } from '../src/commands/invitation-page/html.ts'

const SERVER = '/dns4/lab.example/tcp/443/tls/ws/p2p/A'
const policyOf = (peers: string[], offersTab?: boolean): string | undefined =>
  /connect-src ([^"]*)/.exec(
    renderPageHtml({ link: buildFullLink('a.b.c', peers) }, { installers: [], offersTab }),
  )?.[1]

it('DSK-3 the page may connect only to the secure WebSockets of its invitation', () => {
  const others = ['/ip4/127.0.0.1/tcp/5/ws/p2p/A', '/dns4/*/tcp/443/wss/p2p/A']
  const relayed = '/dns/relay.example/tcp/8443/wss/p2p/B/p2p-circuit/p2p/A'
  expect(policyOf([SERVER, relayed, ...others])).toBe("'self' wss://lab.example:443 wss://relay.example:8443")
})

it('DSK-3 the page may connect to no other host without a WebSocket, or with --no-tab', () => {
  expect(policyOf(['/ip4/192.0.2.1/tcp/4001/p2p/A'])).toBe("'self'")
  expect(policyOf([SERVER], false)).toBe("'self'")
})
