import { existsSync } from 'node:fs'
import { mkdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { OwnInvitationView } from '@askee/client'
import { errorText, fileErrorReason } from '@askee/core'
import { GENERATOR_META_TAG, normalizePageUrl, pageCode } from '@askee/projects/page-address'
import { InvalidArgumentError } from 'commander'
import { usageError } from '../../exit.ts'
import { printNote } from '../../terminal/output.ts'
import { TAB_ASSETS } from '../agent/tab-assets.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { writeFileArgument } from '../files.ts'
import { loadProfile } from './profile.ts'

/** The files that a page has only for some invitations and profiles. */
const OPTIONAL_FILES = ['poster.html', 'code.svg', 'code.png', 'preview.jpg']

export interface PageOptions {
  page?: string
  url?: string
  installer?: string[]
  tab?: boolean
}

/** Parses the argument of `--url`. */
export function parsePageUrl(text: string): string {
  try {
    return normalizePageUrl(text)
  } catch (error) {
    throw new InvalidArgumentError(errorText(error))
  }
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
  const { findPageAssets } = await import('@askee/agent/invitation-page')
  const { assertValidInstallerSource } = await import('./installers.ts')
  findPageAssets(TAB_ASSETS)
  installer.forEach(assertValidInstallerSource)
  await mkdir(page, { recursive: true }).catch((error: unknown) => {
    throw usageError(`cannot create ${page}: ${fileErrorReason(error)}`)
  })
  const existing = ['index.html', 'poster.html'].map((name) => join(page, name)).filter(existsSync)
  for (const file of existing) {
    if (!(await readFile(file, 'utf8')).includes(GENERATOR_META_TAG))
      throw usageError(`${file} exists and is not from Askee. Name a folder of its own with --page`)
  }
}

/** Writes the invitation page and, unless they would reveal a secret, its poster and its QR code. */
export async function writeInvitationPage(
  invitation: OwnInvitationView,
  options: ClientOptions & PageOptions & { page: string; url: string },
): Promise<{ url: string; page: string; poster?: string }> {
  const { findTabPeers, renderPageFiles } = await import('@askee/agent/invitation-page')
  const { collectInstallers } = await import('./installers.ts')
  const { page, url, installer, tab } = options
  const index = join(page, 'index.html')
  const [manifest = ''] = /[\w-]+\.[\w-]+\.[\w-]+/.exec(invitation.link) ?? []
  if (existsSync(index) && !(await readFile(index, 'utf8')).includes(manifest))
    printNote(
      `warning: this replaces the invitation in ${page}. The new page refuses the codes of older posters.`,
    )
  const installers = await collectInstallers(page, installer)
  const profile = await loadProfile(createClient(options))
  const files = await renderPageFiles(invitation, url, { installers, profile, offersTab: tab }, TAB_ASSETS)
  for (const name of OPTIONAL_FILES) if (!files.has(name)) await rm(join(page, name), { force: true })
  for (const [name, content] of files) await writeFileArgument(join(page, name), content)
  const peers = findTabPeers(new URL(invitation.link).searchParams.getAll('peer'))
  if (tab !== false && !peers.some(({ origin }) => origin.startsWith('wss:')))
    printNote(
      'Visitors cannot help in a browser tab: that needs a server or relay with secure WebSockets (askee help volunteers/browser-tab#offer-a-tab-to-your-volunteers).',
    )
  if (installers.length === 0) {
    printNote(
      'warning: the page has no installer to offer, so visitors must ask you for one. Add one for each system with --installer FILE or --installer URL.',
    )
  }
  const poster = invitation.private === undefined ? { poster: join(page, 'poster.html') } : {}
  return { url: pageCode(url, invitation.code), page: index, ...poster }
}
