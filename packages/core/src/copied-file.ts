import { orUndefined } from './errors.ts'
import { decodeText } from './text.ts'

/** Formats in which people save a code, by the start of the file. The first match counts. */
const FORMATS: readonly [beginning: RegExp, name: string][] = [
  [/^GIF8[79]a/, 'GIF'],
  [/^RIFF.{4}WEBP/s, 'WebP'],
  [/^.{4}ftyp(heic|heix|mif1|msf1|hevc)/s, 'HEIC'],
  [/^.{4}ftypavif/s, 'AVIF'],
  [/^BM.{4}\0{4}/s, 'BMP'],
  [/^(II\*\0|MM\0\*)/, 'TIFF'],
  [/^%PDF/, 'PDF'],
  [/^PK.{4}.*\0word\//s, 'Word'],
  [/^PK.{4}.*opendocument/s, 'OpenDocument'],
  [/^PK.{3}\0/s, 'ZIP'],
  // The older Office formats store text uncompressed, so a code in them may be readable.
  [/^ÐÏ.à(?!.*askee:)/is, 'Word / Office'],
]
const EXAMINED_BYTES = 65_536
/** Matches the headers and the body of a mail's part in base64. */
const BASE64_PART = /^content-transfer-encoding: base64\r?\n(?:.{1,998}\r?\n){0,8}\r?\n([a-z\d+/=\r\n]+)/gim

/** Names the format of a file that is neither text, PNG nor JPEG, if it is a common one. */
export function nameUnreadableFormat(bytes: Uint8Array): string | undefined {
  const start = new TextDecoder('latin1').decode(bytes.subarray(0, EXAMINED_BYTES))
  return FORMATS.find(([beginning]) => beginning.test(start))?.[1]
}

/** Decodes a text file that holds a code. In a saved mail, it also decodes the texts in base64, and drops binary attachments. */
export function decodeCopiedFile(bytes: Uint8Array): string {
  return decodeText(bytes).replace(BASE64_PART, (_, body: string) => {
    const part = orUndefined(() => Uint8Array.from(atob(body), (character) => character.charCodeAt(0)))
    return part === undefined || part.includes(0) ? '\n' : `${decodeText(part)}\n`
  })
}
