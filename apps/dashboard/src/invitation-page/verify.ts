import { AskeeError, utf8 } from '@askee/core'
import { sha256 } from '@noble/hashes/sha2.js'
import { base32 } from 'multiformats/bases/base32'
import { type Manifest, verifyAndParseManifest } from '../invitation/manifest.ts'

const LINK = /^askee:\/\/join\/1\/([\w.-]+)(?:\?[\w%&=/.:-]*)?$/
/** Captures the first 24 characters of a short link's code, which encode 15 bytes of the manifest's SHA-256. */
const CODE = /^#askee:\/\/join\/1\/([a-z2-7]{24})/i

export function extractSignedManifest(link: string): string {
  return LINK.exec(link)?.[1] ?? ''
}

/**
 * Verifies the invitation that the page shows. A valid signature is not enough, because anybody can sign with a new
 * key. If the visitor came from a QR code, the invitation must therefore also match the digest in that code.
 * @param fragment the fragment of the page's address, with its `#`
 * @throws AskeeError `invitation/damaged`, `invitation/version`, `invitation/forged`, `invitation/replaced`,
 * `invitation/expired`
 */
export function verifyInvitation(link: string, fragment: string, now: number): Manifest {
  const signed = extractSignedManifest(link)
  const manifest = verifyAndParseManifest(signed)
  // Some scanners and messengers percent-encode the fragment.
  const code = fragment.replace(/%3A/gi, ':').replace(/%2F/gi, '/')
  if (/^#askee:/i.test(code)) {
    const expected = CODE.exec(code)?.[1]?.toLowerCase()
    if (expected === undefined) throw new AskeeError('invitation/damaged', 'the code is incomplete')
    if (!base32.baseEncode(sha256(utf8(signed))).startsWith(expected))
      throw new AskeeError('invitation/replaced', 'the code was made for another invitation')
  }
  if (now >= manifest.exp * 1000) throw new AskeeError('invitation/expired', 'it has expired')
  return manifest
}
