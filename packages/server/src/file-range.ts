import type { Stats } from 'node:fs'
import type { IncomingHttpHeaders, OutgoingHttpHeaders } from 'node:http'

export interface FileResponse {
  readonly status: 200 | 206 | 304 | 416
  readonly headers: OutgoingHttpHeaders
  /** The first and last byte to send, if that is not the whole file. */
  readonly range?: { readonly start: number; readonly end: number }
}

/** Answers conditional requests and single ranges (RFC 9110). Other ranges get the whole file, as do those of compressed files. */
export function planFileResponse(
  request: IncomingHttpHeaders,
  { size, ctimeMs }: Stats,
  isCompressed: boolean,
): FileResponse {
  // Unlike the modification time, the change time differs after a package has been unpacked over another.
  const etag = `"${size}-${ctimeMs}${isCompressed ? '-gzip' : ''}"`
  if (request['if-none-match']?.includes(etag)) return { status: 304, headers: { etag } }
  if (isCompressed) return { status: 200, headers: { etag } }
  const headers = { etag, 'accept-ranges': 'bytes', 'content-length': size }
  const [, first = '', last = ''] = /^bytes=(\d*)-(\d*)$/.exec(request.range ?? '') ?? []
  if (first + last === '' || (request['if-range'] ?? etag) !== etag) return { status: 200, headers }
  const start = first === '' ? Math.max(0, size - Number(last)) : Number(first)
  const end = first === '' || last === '' ? size - 1 : Math.min(size - 1, Number(last))
  if (start > end)
    return { status: 416, headers: { 'content-range': `bytes */${size}`, 'content-length': 0 } }
  const part = { 'content-range': `bytes ${start}-${end}/${size}`, 'content-length': end - start + 1 }
  return { status: 206, headers: { ...headers, ...part }, range: { start, end } }
}
