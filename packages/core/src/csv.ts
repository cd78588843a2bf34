/**
 * The cells of the tables that Askee writes. An apostrophe keeps a spreadsheet from evaluating a cell, and can be removed again.
 * Version 2 of the record fixes every byte that {@link formatCsvCell} returns.
 */

/** Also the full-width forms, which East Asian spreadsheets accept. */
const SIGN = '[-+=@－＋＝＠]'
/**
 * Where a formula could start: at the start of a cell, or after a separator in it. A spreadsheet that splits at semicolons or
 * tabs ignores the quotes around such a cell. Earlier apostrophes are skipped, so that a value's own apostrophe survives.
 */
const formulaStart = (prefix: string): RegExp =>
  new RegExp(String.raw`^${prefix}(?=[ ']*(?:${SIGN}|[\t\r]))|(?<=[;\t\r\n])${prefix}(?=[ '"]*${SIGN})`, 'g')
const [UNPROTECTED, PROTECTED] = [formulaStart(''), formulaStart("'")]
/** Numbers as pandas reads them, and signs without an operand, such as the genotype `+/-`. */
const HARMLESS = /^ *(?:[-+]?(?:[\d.,]+(?:e[-+]?\d+)?|inf(?:inity)?|nan)|[-+][-+/]*)$/i
/** Separators, and what Askee's reader would take for a comment or padding. */
const NEEDS_QUOTES = /[",;\t\r\n]|^[#\s]|\s$/

/** Adds an apostrophe wherever a formula could start. */
export function protectCsvCell(value: string): string {
  const isHarmless = value.split(';').every((part) => HARMLESS.test(part))
  return isHarmless ? value : value.replace(UNPROTECTED, "'")
}

/** Returns a cell as it stands in a comma-separated file. */
export function formatCsvCell(value: string): string {
  const text = protectCsvCell(value)
  return NEEDS_QUOTES.test(text) ? `"${text.replaceAll('"', '""')}"` : text
}

/** Removes the apostrophes that {@link protectCsvCell} has added, from a cell that a CSV parser returned. */
export function unprotectCsvCell(cell: string): string {
  return cell.replace(PROTECTED, '')
}
