import { X509Certificate } from 'node:crypto'
import { AskeeError, type NodeId, silentLogger, type Timestamp } from '@askee/core'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import { publicKeyFromNodeId } from '@askee/keys'
import { membershipSchema } from './membership-state.ts'

const PEM = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
const COMPUTE_CAPABILITY = 'URI:askee:capability:compute'

/** Returns a function that reads this machine's certificate chain, or null if the machine is in no fleet. */
export function openOwnFleetCertificate(base: NodeContext): () => string | null {
  const file = openStateFile({ ...base, logger: silentLogger }, 'fleet', membershipSchema.nullable())
  return () => {
    const stored = file.read()
    return (stored !== 'damaged' && stored?.certificate?.pem) || null
  }
}

/**
 * Parses a fleet's root certificate, and returns it in canonical PEM with its SHA-256.
 * @throws AskeeError `certificate/not-an-authority`
 */
export function parseFleetRoot(pem: string): { pem: string; fingerprint: string } {
  const [root] = parseChain(pem)
  if (root?.ca && root.verify(root.publicKey))
    return { pem: root.toString(), fingerprint: root.fingerprint256.replaceAll(':', '').toLowerCase() }
  throw new AskeeError(
    'certificate/not-an-authority',
    'This is not a root certificate. Use root.pem from the fleet’s folder.',
  )
}

/**
 * Returns when a machine's chain (its own certificate, then the intermediate's) expires, or undefined unless it is valid.
 * A requester has no access to the fleet's revocation lists, so a revoked certificate counts until it expires, within 72 hours.
 */
export function verifyFleetCertificate(
  chain: string,
  expected: { readonly root: string; readonly node: NodeId; readonly now: Timestamp },
): Timestamp | undefined {
  const [root] = parseChain(expected.root)
  const [leaf, intermediate] = parseChain(chain)
  if (root === undefined || leaf === undefined || intermediate === undefined) return undefined
  const until = Math.min(...[root, intermediate, leaf].map(({ validToDate }) => validToDate.getTime()))
  const isValid =
    expected.now < until &&
    intermediate.ca &&
    intermediate.verify(root.publicKey) &&
    leaf.verify(intermediate.publicKey) &&
    leaf.subjectAltName?.split(', ').includes(COMPUTE_CAPABILITY) &&
    leaf.publicKey.asymmetricKeyType === 'ed25519' &&
    leaf.publicKey.export({ format: 'jwk' }).x ===
      Buffer.from(publicKeyFromNodeId(expected.node)).toString('base64url')
  return isValid ? until : undefined
}

/** The first two certificates of a text, or none if one of them is damaged. */
function parseChain(text: string): X509Certificate[] {
  try {
    const chain = (text.match(PEM) ?? []).slice(0, 2).map((pem) => new X509Certificate(pem))
    // Reading a damaged key throws.
    return chain.filter(({ publicKey }) => publicKey.type === 'public')
  } catch {
    return []
  }
}
