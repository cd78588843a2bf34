import type { OwnInvitationView } from '@askee/client'
import { utcMinute } from '../../terminal/utc-minute.ts'
import type { Installer } from './installers.ts'

/** Identifies a file that this command wrote and may replace. */
export const GENERATOR = '<meta name="generator" content="askee invite create">'

/** Nothing is loaded from another host, and nothing is sent anywhere. */
const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'"

function document(title: string, head: string, body: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
<meta name="referrer" content="no-referrer">
${GENERATOR}
<title>${title}</title>
<link rel="icon" href="askee.svg">
${head}
</head>
<body>
${body}
</body>
</html>
`
}

/** The page contains none of the requester's words: its script shows them after it has verified the signature. */
export function pageHtml(link: string, installers: readonly Installer[]): string {
  const data = JSON.stringify({ link, installers }).replaceAll('<', '\\u003c')
  return document(
    'Invitation to Askee',
    `<link rel="stylesheet" href="invitation.css">
<script type="application/json" id="invitation">${data}</script>
<script defer src="invitation.js"></script>`,
    `<main><h1 class="say">This is an invitation to lend your idle computer with Askee.</h1>
<noscript><p>This page needs JavaScript to check who signed it. Or paste its address into Askee, which checks it too.</p></noscript></main>`,
  )
}

/**
 * A poster for one sheet of A4 or Letter paper.
 * @param code the QR code as SVG
 */
export function posterHtml(invitation: OwnInvitationView, url: string, code: string): string {
  const { name, purpose, expires } = invitation
  const asker = name === null ? 'A research project' : `<bdi>${escapeHtml(name)}</bdi>`
  // The name is set larger than the purpose, so it takes more space.
  const isLong = purpose.length + 2 * (name?.length ?? 0) > 240
  return document(
    'Poster: invitation to Askee',
    '<link rel="stylesheet" href="poster.css">',
    `<main${isLong ? ' class="long"' : ''}>
<h1>${asker} asks for your idle computer.</h1>
<p class="purpose">“<bdi>${escapeHtml(purpose)}</bdi>”</p>
<div class="code" role="img" aria-label="QR code of the invitation">${code}</div>
<p>Scan the code, or open<br><b>${escapeHtml(url)}</b></p>
<p class="note">You read first, then you decide. Nothing runs unless you agree, and you can stop at any time.<br>
Askee is volunteer computing that asks first. Valid until ${utcMinute(expires)}.</p>
</main>`,
  )
}

/** Escapes markup, and replaces control characters and bidirectional overrides, which could reorder the text around it. */
function escapeHtml(text: string): string {
  return text
    .replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/gu, ' ')
    .replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
}
