/** What expires in the folder of a fleet or an authority, as sentences with the remedy. */

import { formatExpiry, isNearExpiry, noticePeriodOf, type Validity } from '@askee/client/renewal'
import { shellQuote, type Timestamp } from '@askee/core'
import { DAY } from '@askee/core/units'
import { listCurrentCertificates, readAuthorityValidity } from './authority/index.ts'
import { listJoinCodes, openFleetFolder, readJoinCodeCreation } from './folder.ts'
import { readLinkManifest } from './policy-projects.ts'

/** The default lifetime of a join code, which is assumed for a code whose creation time was not stored. */
const DEFAULT_CODE_LIFETIME = DAY

/** An expired certificate stays listed, because nothing works until it is replaced. */
export async function listAuthorityExpiries(directory: string, now: Timestamp): Promise<string[]> {
  const { root, intermediate } = await readAuthorityValidity(directory)
  const isDue = (validity: Validity): boolean => validity.until <= now || isNearExpiry(validity, now)
  if (isDue(root))
    return [
      `The root certificate ${formatExpiry(root.until, now)}, and cannot be renewed. Create a new fleet or authority in another directory, and move every computer to it.`,
    ]
  if (isDue(intermediate))
    return [
      `The intermediate certificate ${formatExpiry(intermediate.until, now)}. Replace it: askee authority renew-intermediate ${shellQuote(directory)}`,
    ]
  return []
}

/** The notice is a day longer than usual, because `askee authority lists` runs only once a day. */
export async function listNodeCertificateExpiries(directory: string, now: Timestamp): Promise<string[]> {
  return (await listCurrentCertificates(directory)).flatMap(({ node, capabilities, ...validity }) => {
    const [left, notice] = [validity.until - now, noticePeriodOf(validity)]
    if (left <= -notice || left >= notice + DAY) return []
    return `The certificate of ${node} ${formatExpiry(validity.until, now)}. Issue a new one, after this command on that computer: askee keys request FILE --capabilities ${shellQuote(capabilities.join())}`
  })
}

/** @throws AskeeError `fleet/none` */
export async function listFleetExpiries(directory: string, now: Timestamp): Promise<string[]> {
  return [
    ...(await listAuthorityExpiries(directory, now)),
    ...listExpiringInvitations(directory, now),
    ...listExpiringCodes(directory, now),
  ]
}

function listExpiringInvitations(directory: string, now: Timestamp): string[] {
  return (openFleetFolder(directory).policy()?.policy.invitations ?? []).flatMap((link) => {
    const manifest = readLinkManifest(link)
    if (manifest === undefined || !isNearExpiry({ since: manifest.issuedAt, until: manifest.until }, now))
      return []
    const id = manifest.id.slice(0, 8)
    return `The policy's invitation ${id} ${formatExpiry(manifest.until, now)}. Computers that accepted it in time keep working. For later ones, get a new invitation, and run: askee fleet policy ${shellQuote(directory)} --remove-invitation ${id} --add-invitation LINK`
  })
}

/** Only the code that lasts longest counts, because it replaces the others. */
function listExpiringCodes(directory: string, now: Timestamp): string[] {
  const code = listJoinCodes(directory).at(-1)
  if (code === undefined) return []
  const { id, until } = code
  const since = readJoinCodeCreation(directory, id) ?? until - DEFAULT_CODE_LIFETIME
  if (!isNearExpiry({ since, until }, now)) return []
  return [
    `The join code ${id.slice(0, 8)} ${formatExpiry(until, now)}. Computers that have joined stay. For further ones: askee fleet code ${shellQuote(directory)}`,
  ]
}
