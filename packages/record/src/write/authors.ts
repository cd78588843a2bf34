import { AskeeError } from '@askee/core'
import { escapeTerminalText } from '@askee/core/text'

const WITH_ORCID = /^(.*?\S)[\s,<(]+(?:(?:https?:\/\/)?orcid\.org\/)?((?:\d{4}-){3}\d{3}[\dX])[>)]?\s*$/is

/**
 * Splits an author such as `Name <https://orcid.org/0000-0002-1825-0097>`.
 * @throws AskeeError `record/unavailable` if the check digit is wrong
 */
export function parseAuthor(text: string): { name: string; orcid: string | null } {
  const [, name, found] = WITH_ORCID.exec(text) ?? []
  if (name === undefined || found === undefined) return { name: text, orcid: null }
  const orcid = found.toUpperCase()
  if (orcid.at(-1) === checkDigitOf(orcid)) return { name, orcid }
  throw new AskeeError(
    'record/unavailable',
    `${orcid} is not an ORCID iD, because its check digit is wrong. Correct the author ${escapeTerminalText(name)}`,
  )
}

/** ISO 7064, MOD 11-2. */
function checkDigitOf(orcid: string): string {
  const digits = [...orcid.replaceAll('-', '').slice(0, -1)]
  const total = digits.reduce((sum, digit) => (sum + Number(digit)) * 2, 0)
  return '0123456789X'.charAt((12 - (total % 11)) % 11)
}
