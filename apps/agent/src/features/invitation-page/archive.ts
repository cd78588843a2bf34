import type { Readable } from 'node:stream'
import type { OwnInvitationView } from '@askee/client'
import { ZipFile } from 'yazl'
import { type PageProfile, renderPageFiles } from './files.ts'

/** Streams the web page of an invitation as a ZIP archive, to be unpacked at `url`. It has no installers. */
export async function archivePage(
  invitation: OwnInvitationView,
  url: string,
  profile: PageProfile | undefined,
  tabAssets: string | undefined,
): Promise<Readable> {
  const zip = new ZipFile()
  const page = { installers: [], profile, offersTab: tabAssets !== undefined }
  for (const [name, content] of await renderPageFiles(invitation, url, page, tabAssets))
    zip.addBuffer(Buffer.from(content), name)
  zip.end()
  return zip.outputStream as Readable
}
