/** A record of the node certificates that were issued by hand. It serves only to announce their expiries. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { orUndefined } from '@askee/core'
import { DAY } from '@askee/core/units'
import { CERTIFICATE_CAPABILITIES } from '@askee/keys/authority'
import { writeDurably } from '@askee/store'
import { z } from 'zod'
import { readAuthorityCertificates } from './files.ts'
import { readRevokedSerials } from './revocation-lists.ts'

const recordSchema = z.object({
  node: z.string().max(128),
  serial: z.string().max(64),
  capabilities: z.array(z.enum(CERTIFICATE_CAPABILITIES)).readonly(),
  since: z.number(),
  until: z.number(),
})
export type CertificateRecord = z.output<typeof recordSchema>

/** The folder's other files are published, and this one names the nodes. */
function recordsPath(directory: string): string {
  return join(directory, 'keys', 'issued.json')
}

function readRecords(directory: string): CertificateRecord[] {
  const read = (): unknown => JSON.parse(readFileSync(recordsPath(directory), 'utf8'))
  return orUndefined(() => z.array(recordSchema).parse(read())) ?? []
}

/** Adds a certificate, and drops those that expired a day ago. Call it within `openAuthority`, which locks the folder. */
export function recordCertificate(directory: string, record: CertificateRecord): void {
  const recent = readRecords(directory).filter(({ until }) => record.since < until + DAY)
  writeDurably(recordsPath(directory), Buffer.from(JSON.stringify([...recent, record])))
}

/**
 * Of the recorded certificates that are not revoked, returns the one that lasts longest for each node and set of capabilities.
 * @throws AskeeError `agent/no-authority`, `certificate/malformed`
 */
export async function listCurrentCertificates(directory: string): Promise<CertificateRecord[]> {
  const { intermediates } = await readAuthorityCertificates(directory)
  const lists = await Promise.all(
    intermediates.map(({ name: which, certificate: issuer }) =>
      readRevokedSerials({ directory, which, issuer }),
    ),
  )
  const entries = readRecords(directory)
    .filter(({ serial }) => !lists.some((revoked) => revoked.has(serial)))
    .sort((a, b) => a.until - b.until)
    .map((record) => [`${record.node} ${record.capabilities.toSorted()}`, record] as const)
  return [...new Map(entries).values()]
}
