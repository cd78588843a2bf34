import { AskeeError, fromBase64, orUndefined, toHex, utf8 } from '@askee/core'
import { PROFILE_DOCUMENT, type Profile, profileSchema, toPictureDataUrl } from '@askee/projects/content'
import { sha256 } from '@noble/hashes/sha2.js'
import { base32 } from 'multiformats/bases/base32'
import { type Manifest, verifyAndParseManifest, verifySignedPayload } from '../invitation/manifest.ts'
import type { Installer } from './downloads/offers.ts'

const LINK = /^askee:\/\/join\/[12]\/([\w.-]+)(?:\?[\w%&=/.:-]*)?$/
/** Captures a short link's secret, if any, and the first 24 characters of its code: 15 bytes of the manifest's SHA-256. */
const CODE = /^#askee:\/\/join\/(?:2\/([a-z2-7]{26})|[12])\/([a-z2-7]{24})/

/** What the command that wrote the page put into it. */
export interface PageData {
  /** The invitation without its secret. Absent on a server's page for an invitation that is no longer open. */
  readonly link?: string
  /** The project's node, on a page without `link`. */
  readonly node?: string
  readonly isPrivate?: boolean
  /** Whether the project cannot be reached from the internet. */
  readonly isLocalOnly?: boolean
  /** `picture` is a data URL. */
  readonly profile?: { readonly signed: string; readonly picture?: string }
  /** The addresses that a tab dials. Empty if the page does not offer to help in a tab. */
  readonly tabPeers: readonly string[]
  readonly installers: readonly Installer[]
}

export interface VerifiedInvitation {
  readonly manifest: Manifest
  readonly signed: string
  /** The link for the app, with the secret. */
  readonly link: string
  readonly secret: string | undefined
  /** Whether the browser got this page over https from the domain that the manifest names. */
  readonly isDomainConfirmed: boolean
  readonly isLocalOnly: boolean
  /** Its `picture` is a data URL. */
  readonly profile: Profile | undefined
}

const extractSignedManifest = (link: string): string => LINK.exec(link)?.[1] ?? ''

/** The node whose page this is, even if its invitation has expired or was replaced. */
export function findProject({ link, node }: PageData): string | undefined {
  return orUndefined(() =>
    link === undefined ? node : verifyAndParseManifest(extractSignedManifest(link)).iss,
  )
}

/**
 * Verifies the invitation that the page shows. A valid signature is not enough, because anybody can sign with a new
 * key. If the visitor came from a QR code, the invitation must therefore also match the digest in that code.
 * @throws AskeeError `invitation/unknown`, `invitation/damaged`, `invitation/version`, `invitation/forged`,
 * `invitation/replaced`, `invitation/expired`, `invitation/private`
 */
export function verifyInvitation(
  { link, isPrivate, isLocalOnly = false, profile }: PageData,
  address: Pick<Location, 'protocol' | 'hostname' | 'hash'>,
  now: number,
): VerifiedInvitation {
  if (link === undefined) throw new AskeeError('invitation/unknown', 'it is no longer open')
  const signed = extractSignedManifest(link)
  const manifest = verifyAndParseManifest(signed)
  // Some scanners and messengers percent-encode the fragment.
  const code = address.hash.toLowerCase().replace(/%3a/g, ':').replace(/%2f/g, '/')
  const [, letters, expected] = CODE.exec(code) ?? []
  const secret = letters?.toUpperCase()
  if (code.startsWith('#askee:')) {
    if (expected === undefined) throw new AskeeError('invitation/damaged', 'the code is incomplete')
    if (!base32.baseEncode(sha256(utf8(signed))).startsWith(expected))
      throw new AskeeError('invitation/replaced', 'the code was made for another invitation')
  }
  if (now >= manifest.exp * 1000) throw new AskeeError('invitation/expired', 'it has expired')
  if (isPrivate && secret === undefined)
    throw new AskeeError('invitation/private', 'the address has no secret')
  return {
    manifest,
    signed,
    link: secret === undefined ? link : link.replace(/join\/[12]\//, `join/2/${secret}/`),
    secret,
    isDomainConfirmed: address.protocol === 'https:' && address.hostname === manifest.domain?.toLowerCase(),
    isLocalOnly,
    profile: profile && verifyProfile(profile, manifest.iss),
  }
}

function verifyProfile({ signed, picture = '' }: NonNullable<PageData['profile']>, project: string): Profile {
  try {
    const profile = profileSchema.parse(verifySignedPayload(signed, PROFILE_DOCUMENT.type, project))
    if (profile.picture === null) return profile
    const base64 = picture.slice(picture.indexOf(',') + 1)
    if (toHex(sha256(fromBase64(base64))) === profile.picture)
      return { ...profile, picture: toPictureDataUrl(base64) }
  } catch {
    // Falls through to the error below.
  }
  throw new AskeeError('invitation/forged', 'the project did not sign this profile')
}
