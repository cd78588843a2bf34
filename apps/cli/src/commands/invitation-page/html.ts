import type { OwnInvitationView } from '@askee/client'
import { GENERATOR_META_TAG } from '@askee/projects/page-address'
import type { InstallerDownload } from './installers.ts'
import type { PageProfile } from './profile.ts'
import { findTabPeers, type TabPeer } from './tab-peers.ts'

export interface PageContent {
  readonly installers: readonly InstallerDownload[]
  readonly profile?: PageProfile | undefined
  /** Default: true. */
  readonly offersTab?: boolean | undefined
}

/**
 * The page's HTML, without the requester's text: the page's script inserts that text after verifying its signature. The page
 * never holds the secret of a private invitation, which its script takes from the address.
 */
export function renderPageHtml(
  invitation: Pick<OwnInvitationView, 'link' | 'private'>,
  { installers, profile, offersTab = true }: PageContent,
): string {
  const link = invitation.private?.publicLink ?? invitation.link
  const data = {
    link,
    isPrivate: invitation.private !== undefined,
    installers,
    profile: profile && { signed: profile.signed, picture: profile.picture },
  }
  const peers = offersTab ? findTabPeers(new URL(link).searchParams.getAll('peer')) : []
  return renderDocument('This is an invitation to lend your idle computer with Askee.', data, peers)
}

/** The page in place of a withdrawn or expired invitation. Tabs that agreed earlier continue on it. */
export function renderClosedPageHtml(node: string, addresses: readonly string[]): string {
  return renderDocument(
    'This invitation is no longer open.',
    { node, installers: [] },
    findTabPeers(addresses),
  )
}

/** Forbids all requests to other hosts, except WebSockets to the peers of a tab. */
function contentSecurityPolicy(peers: readonly TabPeer[]): string {
  const policy =
    "default-src 'none'; style-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; script-src 'self'"
  if (peers.length === 0) return `${policy}; connect-src 'self'`
  const origins = [...new Set(peers.map(({ origin }) => origin))].join(' ')
  return `${policy} 'wasm-unsafe-eval'; worker-src 'self' blob:; connect-src 'self' ${origins}`
}

function renderDocument(headline: string, data: object, peers: readonly TabPeer[]): string {
  const json = JSON.stringify({ ...data, tabPeers: peers.map(({ address }) => address) })
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${contentSecurityPolicy(peers)}">
<meta name="referrer" content="no-referrer">
${GENERATOR_META_TAG}
<title>Invitation to Askee</title>
<link rel="icon" href="askee.svg">
<link rel="stylesheet" href="invitation.css">
<script type="application/json" id="invitation">${json.replaceAll('<', '\\u003c')}</script>
<script defer src="invitation.js"></script>
</head>
<body>
<main><h1 class="say">${headline}</h1>
<noscript><p>This page needs JavaScript to check who signed it. Or paste its address into Askee, which checks it too.</p></noscript></main>
</body>
</html>
`
}
