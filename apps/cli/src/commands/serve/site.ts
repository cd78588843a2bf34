import { join } from 'node:path'
import {
  findPageAssets,
  type PageFiles,
  renderClosedPageHtml,
  renderPageHtml,
  renderSharingFiles,
} from '@askee/agent/invitation-page'
import type { ControlClient, OwnInvitationView } from '@askee/client'
import { BoundedMap, systemClock } from '@askee/core'
import { WELL_KNOWN_PATH } from '@askee/discovery'
import type { SiteFile } from '@askee/server'
import { TAB_ASSETS } from '../agent/tab-assets.ts'
import { collectInstallers, isUrl } from '../invitation-page/installers.ts'
import { loadProfile } from '../invitation-page/profile.ts'
import { type ServeOptions, serverPath } from './settings.ts'

/** However many visitors there are, the agent is queried at most once in this period. */
const CACHE_MS = 1000
const MAX_CACHED_POSTERS = 32
const PATH = /^(?:\/([0-9a-f]{8}))?(?:\/(.*))?$/

const text = (content: string, status = 200): SiteFile => ({
  name: 'message.txt',
  content: `${content}\n`,
  status,
})

/**
 * The server's website. Each open invitation for the domain has the folder `/ID/`, and the newest public one is also at `/`. A
 * request's path is only compared with lists of names, and never used as a file path.
 */
export function createSite(
  client: ControlClient,
  options: Pick<ServeOptions, 'domain' | 'data' | 'installer' | 'tab'>,
): (path: string) => Promise<SiteFile> {
  const { domain, installer = [] } = options
  const assets = findPageAssets(TAB_ASSETS)
  const invitations = cached(async () => (await client.invitations()).filter((one) => one.domain === domain))
  const announcement = cached(() => client.announce({ domain, peers: [] }))
  const installers = cached(() => collectInstallers(serverPath(options), installer.filter(isUrl)))
  const profile = cached(() => loadProfile(client))
  const closedPage = cached(async () => {
    const { node, addresses } = await client.status()
    return renderClosedPageHtml(node, options.tab === false ? [] : addresses)
  })
  const urlOf = ({ id }: OwnInvitationView): string => `https://${domain}/${id.slice(0, 8)}/`
  const posters = new BoundedMap<string, Promise<PageFiles>>(MAX_CACHED_POSTERS)
  const sharingFiles = async (invitation: OwnInvitationView): Promise<PageFiles> => {
    const current = await profile()
    const key = `${invitation.code} ${current?.signed}`
    const files = posters.get(key) ?? renderSharingFiles(invitation, urlOf(invitation), current)
    posters.set(key, files)
    return files
  }

  return async (path) => {
    if (path === WELL_KNOWN_PATH) return text((await announcement()).file.line)
    const [, id = '', name] = PATH.exec(path) ?? []
    if (name === undefined) return { ...text('Moved', 302), location: id === '' ? '/' : `/${id}/` }
    const asset = assets.get(name)
    if (asset !== undefined) return { name: asset, isStatic: true }
    const download = (await installers()).find(({ href }) => href === name && !isUrl(href))
    if (download !== undefined) return { name: serverPath(options, join('installers', download.name)) }
    const invitation = (await invitations()).find((one) => (id === '' ? !one.private : one.id.startsWith(id)))
    if (name === '' || name === 'index.html') {
      if (invitation === undefined) return { name: 'index.html', content: await closedPage(), status: 404 }
      const content = { installers: await installers(), profile: await profile(), offersTab: options.tab }
      return { name: 'index.html', content: renderPageHtml(invitation, urlOf(invitation), content) }
    }
    const content = invitation && (await sharingFiles(invitation)).get(name)
    return content === undefined ? text('There is no such page.', 404) : { name, content }
  }
}

function cached<T>(load: () => Promise<T>): () => Promise<T> {
  let entry: { value: Promise<T>; until: number } | undefined
  return () => {
    const now = systemClock.monotonic()
    if (entry === undefined || now >= entry.until) entry = { value: load(), until: now + CACHE_MS }
    return entry.value
  }
}
