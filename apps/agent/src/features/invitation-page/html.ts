import type { OwnInvitationView } from '@askee/client'
import { escapeHtml, GENERATOR_META_TAG } from '@askee/projects/page-address'
import { nameWithInvitation } from './installer-name.ts'
import { findTabPeers, type TabPeer } from './tab-peers.ts'

/** The project's picture as a file, because messengers do not load data URLs. */
export const PREVIEW_PICTURE = 'preview.jpg'
const GENERAL_TITLE = 'Invitation to Askee'

/** An installer that the page offers. Its further properties pass unchanged to the page's script. */
export interface InstallerDownload {
  readonly name: string
  readonly href: string
  readonly opensInvitation: boolean
}

/** A project's profile, as its page and its poster need it. */
export interface PageProfile {
  readonly signed: string
  readonly about: string
  /** A data URL. */
  readonly picture?: string | undefined
}

type PageInvitation = Pick<OwnInvitationView, 'link' | 'code' | 'private' | 'name' | 'purpose' | 'reach'>

export interface PageContent {
  readonly installers: readonly InstallerDownload[]
  readonly profile?: PageProfile | undefined
  /** Default: true. */
  readonly offersTab?: boolean | undefined
}

/**
 * The HTML of the page at `url`. Its body lacks the requester's text, which the page's script inserts after verifying its
 * signature. The page never holds the secret of a private invitation, which its script takes from the address.
 */
export function renderPageHtml(
  invitation: PageInvitation,
  url: string,
  { installers, profile, offersTab = true }: PageContent,
): string {
  const link = invitation.private?.publicLink ?? invitation.link
  const data = {
    link,
    isPrivate: invitation.private !== undefined,
    isLocalOnly: invitation.reach !== 'internet',
    installers: installers.map(({ opensInvitation, ...installer }) => ({
      ...installer,
      nameWithInvitation: opensInvitation ? nameWithInvitation(installer.name, invitation.code) : undefined,
    })),
    profile: profile && { signed: profile.signed, picture: profile.picture },
  }
  const peers = offersTab ? findTabPeers(new URL(link).searchParams.getAll('peer')) : []
  const preview = renderPreviewTags(invitation, profile?.picture && new URL(PREVIEW_PICTURE, url).href)
  return renderDocument(preview, 'This is an invitation to lend your idle computer with Askee.', data, peers)
}

/** The page in place of a withdrawn or expired invitation. Tabs that agreed earlier continue on it. */
export function renderClosedPageHtml(node: string, addresses: readonly string[]): string {
  return renderDocument(
    `<title>${GENERAL_TITLE}</title>`,
    'This invitation is no longer open.',
    { node, installers: [] },
    findTabPeers(addresses),
  )
}

/** The title and the Open Graph tags, from which a messenger builds a link's preview without running the script. */
function renderPreviewTags({ name, purpose }: PageInvitation, picture: string | undefined): string {
  // Agents open the first link in a page, and these tags precede the invitation, because messengers read only a page's start.
  const quote = (text: string): string => escapeHtml(text.replace(/askee:\S*/gi, '…'))
  const title = name === null ? GENERAL_TITLE : `“${quote(name)}” asks for your idle computer`
  const properties = {
    type: 'website',
    site_name: 'Askee',
    title,
    description: quote(purpose),
    ...(picture && { image: escapeHtml(picture) }),
  }
  return [
    `<title>${title}</title>`,
    `<meta name="description" content="${properties.description}">`,
    ...Object.entries(properties).map(([key, value]) => `<meta property="og:${key}" content="${value}">`),
    `<meta name="twitter:card" content="${picture ? 'summary_large_image' : 'summary'}">`,
  ].join('\n')
}

/** Forbids all requests to other hosts, except WebSockets to the peers of a tab. */
function contentSecurityPolicy(peers: readonly TabPeer[]): string {
  const policy =
    "default-src 'none'; style-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; script-src 'self'"
  if (peers.length === 0) return `${policy}; connect-src 'self'`
  const origins = [...new Set(peers.map(({ origin }) => origin))].join(' ')
  return `${policy} 'wasm-unsafe-eval'; worker-src 'self' blob:; connect-src 'self' ${origins}`
}

function renderDocument(tags: string, headline: string, data: object, peers: readonly TabPeer[]): string {
  const json = JSON.stringify({ ...data, tabPeers: peers.map(({ address }) => address) })
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${contentSecurityPolicy(peers)}">
<meta name="referrer" content="no-referrer">
${GENERATOR_META_TAG}
${tags}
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
