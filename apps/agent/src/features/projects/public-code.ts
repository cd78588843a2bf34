import { verifyConsentManifest } from '@askee/consent'
import type { OwnInvitation } from '@askee/discovery'
import { pageCode } from '@askee/projects/page-address'
import type { SharedComponents } from '../../http/components.ts'

/**
 * Returns the code that the holder of a public invitation may share: that invitation's or, once it has expired, that of the
 * newest one for the same purpose. A withdrawn invitation leads to no other, because it may have leaked.
 * The code begins with the address of a page only if it works from anywhere, and only such a code goes on a volunteer's card.
 * @param domain the domain whose invitation pages this node serves
 */
export function findPublicCode(
  { mesh, invitations, requester }: Pick<SharedComponents, 'mesh' | 'invitations' | 'requester'>,
  id: string | null,
  domain: string | undefined,
): string | undefined {
  const { mode } = requester.admission
  if (mode === 'invited' || mode === 'fleet' || mesh.addresses().length === 0) return undefined
  const all = invitations.own({ includesEnded: true, isRestricted: mode === 'approved' })
  const own = all.find((one) => one.id === id)
  if (own === undefined || own.isWithdrawn) return undefined
  const read = ({ manifest }: OwnInvitation) => verifyConsentManifest(manifest).manifest
  const purposeOf = (one: OwnInvitation): string => read(one).terms.purposes.join()
  const found = [own, ...all].find(
    (one) => invitations.isOffered(one.id) && purposeOf(one) === purposeOf(own),
  )
  if (found?.reach !== 'internet' || domain === undefined || read(found).domain !== domain) return found?.code
  return pageCode(`https://${domain}/${found.id.slice(0, 8)}/`, found.code)
}
