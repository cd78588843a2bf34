/** The files of an invitation's web page, for a server, a folder or an archive. */
import { existsSync, readdirSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { OwnInvitationView } from '@askee/client'
import { AskeeError } from '@askee/core'
import { type PageContent, type PageProfile, PREVIEW_PICTURE, renderPageHtml } from './html.ts'

export { type InstallerDownload, type PageProfile, renderClosedPageHtml, renderPageHtml } from './html.ts'
export { findTabPeers } from './tab-peers.ts'

/** The folder with the page's script, styles and icon. */
const PAGE_ASSETS = join(
  fileURLToPath(new URL('../../../../dashboard/build/', import.meta.url)),
  'invitation',
)

/** File contents by file name. */
export type PageFiles = Map<string, string | Uint8Array>

/**
 * Returns the paths of the page's assets, by file name.
 * @param tabAssets the folder with the node that the page runs in a tab
 * @throws AskeeError `cli/not-built`
 */
export function findPageAssets(tabAssets: string | undefined): Map<string, string> {
  const folders = tabAssets === undefined ? [PAGE_ASSETS] : [PAGE_ASSETS, tabAssets]
  if (!folders.every(existsSync))
    throw new AskeeError('cli/not-built', 'the page is not built yet: npm run build')
  return new Map(
    folders.flatMap((folder) => readdirSync(folder).map((name) => [name, join(folder, name)] as const)),
  )
}

/** The picture for link previews and, unless they would reveal a secret, the poster and the QR code of the page at `url`. */
export async function renderSharingFiles(
  invitation: OwnInvitationView,
  url: string,
  profile: PageProfile | undefined,
): Promise<PageFiles> {
  const files: PageFiles = new Map()
  const picture = profile?.picture
  if (picture !== undefined) files.set(PREVIEW_PICTURE, Buffer.from(picture.replace(/^.*,/, ''), 'base64'))
  if (invitation.private !== undefined) return files
  const { renderQrPng } = await import('@askee/discovery/pictures')
  const { renderPoster } = await import('@askee/projects/poster')
  const { url: code, codeSvg, posterHtml } = renderPoster(invitation, url, profile ?? {})
  return files.set('poster.html', posterHtml).set('code.svg', codeSvg).set('code.png', renderQrPng(code))
}

/** All files of the page at `url`, except its installers. @throws AskeeError `cli/not-built` */
export async function renderPageFiles(
  invitation: OwnInvitationView,
  url: string,
  content: PageContent,
  tabAssets: string | undefined,
): Promise<PageFiles> {
  const files = await renderSharingFiles(invitation, url, content.profile)
  for (const [name, path] of findPageAssets(tabAssets)) files.set(name, await readFile(path))
  return files.set('index.html', renderPageHtml(invitation, url, content))
}
