import { buildFullLink, findInvitationLink } from '@askee/discovery'
import { expect, it } from 'vitest'
import { type PageContent, renderPageHtml } from '../../../src/features/invitation-page/html.ts'

const SERVER = '/dns4/lab.example/tcp/443/tls/ws/p2p/A'
const LINK = buildFullLink(`a.b.${'c'.repeat(86)}`, [])
const SECRET = 'S'.repeat(26)
const INSTALLER = { name: 'Askee-setup.exe', href: 'installers/Askee-setup.exe', opensInvitation: true }

function render(invitation: object, content: Partial<PageContent> = {}): string {
  const defaults = {
    link: LINK,
    code: 'ASKEE://JOIN/1/ABC',
    name: 'Reef',
    purpose: 'Map',
    reach: 'internet',
  } as const
  return renderPageHtml({ ...defaults, ...invitation }, 'https://lab.example/help/', {
    installers: [],
    ...content,
  })
}

const policyOf = (peers: string[], offersTab?: boolean): string | undefined =>
  /connect-src ([^"]*)/.exec(render({ link: buildFullLink('a.b.c', peers) }, { offersTab }))?.[1]

it('DSK-3 the page may connect only to the secure WebSockets of its invitation', () => {
  const others = ['/ip4/127.0.0.1/tcp/5/ws/p2p/A', '/dns4/*/tcp/443/wss/p2p/A']
  const relayed = '/dns/relay.example/tcp/8443/wss/p2p/B/p2p-circuit/p2p/A'
  expect(policyOf([SERVER, relayed, ...others])).toBe("'self' wss://lab.example:443 wss://relay.example:8443")
})

it('DSK-3 the page may connect to no other host without a WebSocket, or with --no-tab', () => {
  expect(policyOf(['/ip4/192.0.2.1/tcp/4001/p2p/A'])).toBe("'self'")
  expect(policyOf([SERVER], false)).toBe("'self'")
})

it("DIS-6 has the project's name, purpose and picture in its preview tags, as text", () => {
  const profile = { signed: '', about: '', picture: 'data:image/jpeg;base64,AA' }
  const html = render({ name: '</title>', purpose: 'a"><b' }, { profile })
  expect(html).toContain('<title>“&#60;/title&#62;” asks for your idle computer</title>')
  expect(html).toContain('<meta property="og:description" content="a&#34;&#62;&#60;b">')
  expect(html).toContain('<meta property="og:image" content="https://lab.example/help/preview.jpg">')
})

it('DIS-6 leads an agent to its own invitation, even if the purpose contains another', () => {
  expect(findInvitationLink(render({ purpose: LINK.replace('a.b', 'x.y') }))).toBe(LINK)
})

it('DIS-6 puts the invitation into the name of an installer that can open it', () => {
  expect(render({}, { installers: [INSTALLER] })).toContain('"Askee-setup.join-1-abc.exe"')
  expect(render({}, { installers: [{ ...INSTALLER, opensInvitation: false }] })).not.toContain('.join-')
})

it('DIS-6 puts neither a secret nor a code that is too long into a file name', () => {
  const secret = { code: `ASKEE://JOIN/2/${SECRET}/ABC`, private: { publicLink: LINK } }
  for (const invitation of [secret, { code: `ASKEE://JOIN/1/${'A'.repeat(200)}` }])
    expect(render(invitation, { installers: [INSTALLER] })).not.toMatch(new RegExp(`\\.join-|${SECRET}`, 'i'))
})

it.for([
  [180, true],
  [181, false],
] as const)(
  'DIS-6 leaves room for the folder of downloads: a name of %i characters is offered: %s',
  ([length, isOffered]) => {
    const code = `ASKEE://JOIN/1/${'A'.repeat(length - 'Askee-setup.join-1-.exe'.length)}`
    expect(render({ code }, { installers: [INSTALLER] }).includes('.join-')).toBe(isOffered)
  },
)
