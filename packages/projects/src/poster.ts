/** The QR code of an invitation's page, and a poster with that code. */
import { hash } from 'node:crypto'
import { renderQrSvg } from '@askee/discovery/pictures'
import { escapeHtml, GENERATOR_META_TAG, pageCode } from './page-address.ts'
import { POSTER_STYLE } from './poster-style.ts'

const MAX_INTRODUCTION_LENGTH = 280

export interface PosterInvitation {
  readonly name: string | null
  readonly purpose: string
  readonly expires: number
  /** The short link. */
  readonly code: string
  /** Set if the code holds a secret, without which the page's address is useless. */
  readonly private?: unknown
}

export interface PosterProfile {
  readonly about?: string | undefined
  /** A data URL. */
  readonly picture?: string | undefined
}

/** Returns the code's text and image, and a poster for one sheet of A4 or Letter paper, which loads no other file. */
export function renderPoster(
  invitation: PosterInvitation,
  page: string,
  { about = '', picture }: PosterProfile,
): { url: string; codeSvg: string; posterHtml: string } {
  const { name, purpose, expires } = invitation
  const url = pageCode(page, invitation.code)
  const codeSvg = renderQrSvg(url)
  const [paragraph = ''] = about.split('\n')
  // The name is set larger than the purpose, so it takes more space.
  const isLong = purpose.length + 2 * (name?.length ?? 0) > 200
  const introduction = isLong || paragraph.length > MAX_INTRODUCTION_LENGTH ? '' : paragraph
  const policy = `default-src 'none'; img-src data:; style-src 'sha256-${hash('sha256', POSTER_STYLE, 'base64')}'`
  const posterHtml = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${policy}; base-uri 'none'; form-action 'none'">
${GENERATOR_META_TAG}
<title>Poster: invitation to Askee</title>
<link rel="icon" href="data:,">
<style>${POSTER_STYLE}</style>
</head>
<body>
<main${isLong ? ' class="long"' : ''}>
${picture === undefined ? '' : `<img alt="" src="${escapeHtml(picture)}">`}
<h1>${name === null ? 'A research project' : `<bdi>${escapeHtml(name)}</bdi>`} asks for your idle computer.</h1>
<p class="purpose">“<bdi>${escapeHtml(purpose)}</bdi>”</p>
${introduction === '' ? '' : `<p class="about" dir="auto">${escapeHtml(introduction)}</p>`}
<div class="code" role="img" aria-label="QR code of the invitation">${codeSvg}</div>
<p>${invitation.private ? 'Scan the code. It is for invited people only.' : `Scan the code, or open<br><b>${escapeHtml(page)}</b>`}</p>
<p class="note">You read first, then you decide. Nothing runs unless you agree, and you can stop at any time.<br>
Askee is volunteer computing that asks first. Valid until ${new Date(expires).toISOString().slice(0, 16).replace('T', ' ')} UTC.</p>
</main>
</body>
</html>
`
  return { url, codeSvg, posterHtml }
}
