import { existsSync, readdirSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { OwnInvitationView } from '@askee/client'
import { AskeeError, fileErrorReason } from '@askee/core'
import { InvalidArgumentError } from 'commander'
import { usageError } from '../../exit.ts'
import { printNote } from '../../terminal/output.ts'
import { writeFileArgument } from '../files.ts'
import { GENERATOR_META_TAG, renderPageHtml, renderPosterHtml } from './html.ts'
import { assertValidInstallerSource, collectInstallers } from './installers.ts'
import { findTabPeers } from './tab-peers.ts'

/** The folders with the page's script, styles and icon, and with the node that it runs in a tab. */
const ASSET_FOLDERS = [
  join(fileURLToPath(new URL('../../../../dashboard/build/', import.meta.url)), 'invitation'),
  fileURLToPath(new URL('../../../../tab/build/', import.meta.url)),
]
/** Maximum length of the page's address. A longer one makes the QR code hard to scan. */
const MAX_URL_LENGTH = 200

export interface PageOptions {
  page?: string
  url?: string
  installer?: string[]
  tab?: boolean
}

/** Parses the public URL of the invitation page, and adds a trailing slash if it names a folder. */
export function parsePageUrl(text: string): string {
  const url = URL.parse(text)
  if (
    url?.protocol !== 'https:' ||
    url.username !== '' ||
    /[?#]/.test(text) ||
    url.href.length > MAX_URL_LENGTH
  ) {
    throw new InvalidArgumentError(
      `expected an address like https://example.org/help/, without ? or #, of at most ${MAX_URL_LENGTH} characters`,
    )
  }
  return /(\/|\.html?)$/.test(url.pathname) ? url.href : `${url.href}/`
}

/**
 * Checks the options and creates the folder, so that a mistake is found before an invitation is signed.
 * @throws AskeeError `cli/usage`, `cli/not-built`
 */
export async function preparePageFolder({ page, url, installer = [], tab }: PageOptions): Promise<void> {
  if (tab === false && page === undefined)
    throw usageError("--no-tab needs --page. For a server's page, use askee serve --no-tab")
  if (page === undefined && url === undefined && installer.length === 0) return
  if (page === undefined || url === undefined)
    throw usageError(
      'a page needs both --page, the folder to write, and --url, the https address it will have',
    )
  findPageAssets()
  installer.forEach(assertValidInstallerSource)
  await mkdir(page, { recursive: true }).catch((error: unknown) => {
    throw usageError(`cannot create ${page}: ${fileErrorReason(error)}`)
  })
  const existing = ['index.html', 'poster.html'].map((name) => join(page, name)).filter(existsSync)
  for (const file of existing) {
    if (!(await readFile(file, 'utf8')).includes(GENERATOR_META_TAG))
      throw usageError(`${file} exists and is not from Askee. Name a folder of its own with --page`)
  }
  if (existing.length > 0)
    printNote(
      `warning: this replaces the invitation in ${page}. The new page refuses the codes of older posters.`,
    )
}

/** Returns the paths of the page's assets, by file name. @throws AskeeError `cli/not-built` */
export function findPageAssets(): Map<string, string> {
  if (!ASSET_FOLDERS.every(existsSync))
    throw new AskeeError('cli/not-built', 'the page is not built yet: npm run build')
  return new Map(
    ASSET_FOLDERS.flatMap((folder) => readdirSync(folder).map((name) => [name, join(folder, name)] as const)),
  )
}

/**
 * The QR code holds the page's URL, followed by `#` and the invitation's short link. Browsers do not send the part after `#` to
 * the server. With the short link, Askee can open the invitation without loading the page, and the page can check that it shows
 * the same invitation as the QR code.
 */
function pageCode(invitation: OwnInvitationView, url: string): string {
  return `${url}#${invitation.code.toLowerCase()}`
}

/** The poster and the QR code of the page at `url`, by file name. */
export async function renderPosterFiles(
  invitation: OwnInvitationView,
  url: string,
): Promise<Map<string, string | Uint8Array>> {
  const { renderQrPng, renderQrSvg } = await import('@askee/discovery/pictures')
  const code = pageCode(invitation, url)
  const svg = renderQrSvg(code)
  return new Map<string, string | Uint8Array>([
    ['poster.html', renderPosterHtml(invitation, url, svg)],
    ['code.svg', svg],
    ['code.png', renderQrPng(code)],
  ])
}

/** Writes the invitation page, its poster and its QR code. */
export async function writeInvitationPage(
  invitation: OwnInvitationView,
  { page, url, installer, tab }: PageOptions & { page: string; url: string },
): Promise<{ url: string; page: string; poster: string }> {
  const installers = await collectInstallers(page, installer)
  const files = await renderPosterFiles(invitation, url)
  files.set('index.html', renderPageHtml(invitation.link, installers, tab))
  for (const [name, path] of findPageAssets()) await writeFileArgument(join(page, name), await readFile(path))
  for (const [name, content] of files) await writeFileArgument(join(page, name), content)
  if (tab !== false && !findTabPeers(invitation.link).some(({ origin }) => origin.startsWith('wss:')))
    printNote(
      'Visitors cannot help in a browser tab: that needs a server or relay with secure WebSockets (docs/volunteers/browser-tab.md).',
    )
  if (installers.length === 0) {
    printNote(
      'warning: the page has no installer to offer, so visitors must ask you for one. Add one for each system with --installer FILE or --installer URL.',
    )
  }
  return { url: pageCode(invitation, url), page: join(page, 'index.html'), poster: join(page, 'poster.html') }
}
