import { generateKeyPairSync, randomBytes, sign, X509Certificate } from 'node:crypto'
import type { TlsCertificate } from '@askee/network'

export const DOMAIN = 'project.example'

const DAY_MS = 86_400_000
const TAGS = { integer: 0x02, bits: 0x03, text: 0x0c, time: 0x17, sequence: 0x30, set: 0x31 } as const
const VERSION_3 = Buffer.from('a003020102', 'hex')
const COMMON_NAME = Buffer.from('0603550403', 'hex')
const ECDSA_WITH_SHA256 = Buffer.from('300a06082a8648ce3d040302', 'hex')

/** Creates a self-signed certificate (RFC 5280) that is valid from now on. Windows and macOS lack OpenSSL's command for that. */
export function createCertificate(days = 90, domain = DOMAIN): TlsCertificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const name = encode(
    'sequence',
    encode('set', encode('sequence', COMMON_NAME, encode('text', Buffer.from(domain)))),
  )
  const now = Date.now()
  const body = encode(
    'sequence',
    VERSION_3,
    encode('integer', Buffer.of(1), randomBytes(8)),
    ECDSA_WITH_SHA256,
    name,
    encode('sequence', encodeTime(now), encodeTime(now + days * DAY_MS)),
    name,
    publicKey.export({ type: 'spki', format: 'der' }),
  )
  const signature = encode('bits', Buffer.of(0), sign('sha256', body, privateKey))
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    cert: new X509Certificate(encode('sequence', body, ECDSA_WITH_SHA256, signature)).toString(),
  }
}

/** Encodes a DER value of less than 64 KiB. */
function encode(tag: keyof typeof TAGS, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const size = content.length
  const length = size < 0x80 ? [size] : size < 0x100 ? [0x81, size] : [0x82, size >> 8, size & 0xff]
  return Buffer.concat([Buffer.of(TAGS[tag], ...length), content])
}

function encodeTime(epochMs: number): Buffer {
  return encode('time', Buffer.from(`${new Date(epochMs).toISOString().replace(/\D/g, '').slice(2, 14)}Z`))
}
