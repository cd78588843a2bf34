/** Judges the files that a record does not list, by their names alone. */

/** The files and folders that systems, editors, archivers and repositories add, in lower case. */
const SYSTEM_NAME =
  /^(?:\._|~\$|\.trash)|^(?:__macosx|__pycache__|\.ipynb_checkpoints|@eadir|\$recycle\.bin|system volume information|desktop\.ini|(?:eh)?thumbs\.db|icon\r)$|~$/
/** A Windows data stream other than the main one, such as `:Zone.Identifier`. WSL may spell the colon as U+F03A. */
const DATA_STREAM = /[:\uf03a](?:zone\.identifier|encryptable|com\.[\w.]{1,64})(?::\$data)?$/
const OUTPUT_FILE = /\.(?:out|err)$/
/** The extensions of what a reader could take for the record's table, values or page. */
const DOCUMENT = /\.(?:csv|tsv|tab|xls[xmb]?|ods|parquet|jsonl?|html?)$/
/** The record's own entries at its top, which an added file must not replace when it is unpacked. */
const TOP_ENTRY =
  /^(?:results|data|index)$|^(?:results\.csv|values\.jsonl|record\.(?:json|sig)|ro-crate-[\w.]+)\//
/** How many letters of a name may come from another alphabet, such as a Cyrillic "е". */
const MAX_FOREIGN_LETTERS = 3

/** Whether a file or folder is hidden, or is one that a system adds. */
export function isSystemName(name: string): boolean {
  const lower = name.toLowerCase()
  return lower.startsWith('.') || SYSTEM_NAME.test(lower) || DATA_STREAM.test(lower)
}

/**
 * Whether a reader could take an unlisted file for one of the record's results.
 * @param path relative to the record's top
 * @param isListed whether the record lists a path, in any case and Unicode form
 */
export function couldPassForResult(path: string, isListed: (path: string) => boolean): boolean {
  // Windows drops these endings, so the file would replace the listed one.
  if (isListed(path.replace(/(?:::\$data|(?<![. ])[. ]+)(?=\/|$)/gi, ''))) return true
  const plain = path
    .normalize('NFKD')
    .replace(/[\p{M}\p{Cf}]/gu, '')
    .toLowerCase()
  const names = plain.split('/')
  const [top = ''] = names
  if (names.some((name) => SYSTEM_NAME.test(name)) || DATA_STREAM.test(plain)) return false
  // A task's name may begin with a dot, so a hidden output can be mistaken for one.
  if (top.startsWith('.') || (names.some(isSystemName) && !OUTPUT_FILE.test(plain))) return false
  if (TOP_ENTRY.test(plain)) return true
  if (names.length > 1) return resembles(top, 0, 'results') || /^index\/[^/]*\.jsonl$/.test(plain)
  if (!DOCUMENT.test(top)) return false
  const mentionsResults = top.split('').some((_, at) => resembles(top, at, 'result'))
  return mentionsResults || resembles(top, 0, 'values') || resembles(top, 0, 'ro-crate')
}

/** Whether `text` has `word` at a position, perhaps with some letters of another alphabet. */
function resembles(text: string, start: number, word: string): boolean {
  let foreign = 0
  for (let i = 0; i < word.length; i++)
    if (
      text[start + i] !== word[i] &&
      !(text.charCodeAt(start + i) > 0x7f && ++foreign <= MAX_FOREIGN_LETTERS)
    )
      return false
  return true
}
