import type { ConsentTerms } from '../terms.ts'
import { digestOfText } from '../token/jws.ts'
import {
  listRecentWordings,
  omitRecordsLine,
  omitRecoveryLine,
  toFifthConsentText,
  toOldestConsentText,
  toSixthConsentText,
  WORDING,
  type Wording,
} from './earlier-text.ts'
import {
  CONDUCT_LINE,
  type Containment,
  type CpuLimitEnforcement,
  type DomainConfirmation,
  type Intermediaries,
  type Requester,
  renderLines,
} from './lines.ts'

/**
 * Returns the exact text that a user reads before granting a consent: a four-line summary, an empty line, and the details.
 * The text's SHA-256 goes into the token as proof of what was shown. The same arguments always give the same text. Users'
 * scripts depend on the hash, so read earlier-text.ts before you change the wording.
 * @param terms the terms to grant, possibly narrowed
 * @param containment how this machine sandboxes tasks
 * @param processor whether this machine enforces the consent's CPU limit
 * @param domain whether the requester's domain is confirmed; only a confirmed domain appears in the first line
 */
export function renderConsentText(
  manifest: Requester,
  terms: ConsentTerms,
  containment: Containment,
  processor: CpuLimitEnforcement,
  domain: DomainConfirmation,
  intermediaries: Intermediaries = {},
): string {
  return renderLines({ manifest, terms, containment, processor, domain, intermediaries })
}

/** Returns the hexadecimal SHA-256 of a consent text, as stored in a token. */
export function digestOfConsentText(text: string): string {
  return digestOfText(text)
}

/** Returns the digest of a consent text without the line on records. It stands for the wording of 0.5.0. */
export function digestWithoutRecords(text: string): string {
  return digestOfConsentText(omitRecordsLine(text))
}

/** Returns the digest of a consent text without the lines on records and recovery fragments. It stands for the wording of 0.4.0. */
export function digestWithoutRecovery(text: string): string {
  return digestOfConsentText(omitRecoveryLine(text))
}

interface AcceptedWording {
  readonly wording: Wording
  /** The digest that goes into the token. */
  readonly digest: string
  /** The hashes that users may have written down. */
  readonly hashes: readonly string[]
}

/** Lists the wordings in which a user can accept a consent text, newest first. */
export function listWordings(text: string): AcceptedWording[] {
  const [fourth, third, second] = listRecentWordings(text)
  const withoutReports = toOldestConsentText(text.replace(`\n${CONDUCT_LINE}\n\n`, '\n\n'))
  const versions: [Wording, string[]][] = [
    [WORDING.records, [text]],
    [WORDING.recovery, [omitRecordsLine(text), toSixthConsentText(text)]],
    // A tab's text has no line on recovery to omit.
    [WORDING.notices, [omitRecoveryLine(text), toFifthConsentText(text)].filter((one) => one !== text)],
    [WORDING.savedTasks, [fourth, third]],
    [WORDING.reports, [second, toOldestConsentText(text)]],
    // The first release showed no summary.
    [WORDING.first, [withoutReports, withoutReports.slice(withoutReports.indexOf('\n\n') + 2)]],
  ]
  return versions.flatMap(([wording, texts]) => {
    const hashes = texts.map(digestOfConsentText)
    return hashes[0] === undefined ? [] : { wording, digest: hashes[0], hashes }
  })
}

/**
 * Checks the hash that the user agreed to, and returns the text digest to put into the token. The digest for an older wording
 * allows only what that wording named.
 * @param accepted the hash of `text`, in its current or an older wording
 * @returns undefined if `accepted` matches no wording of `text`
 */
export function resolveAcceptedTextDigest(text: string, accepted: string): string | undefined {
  return listWordings(text).find(({ hashes }) => hashes.includes(accepted))?.digest
}
