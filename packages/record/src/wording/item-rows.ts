import type { PlainCall } from '../format/plain/calls.ts'

const MAX_ROWS = 50
const MAX_CELL_LENGTH = 200

export interface ItemRow {
  readonly position: number
  /** The start of the item's JSON, and of the value's or the error's. */
  readonly item: string
  readonly outcome: string
  readonly isError: boolean
  readonly isUnverified: boolean
}

/** Keeps the first items of a function's job for the page. */
export class ItemRows {
  readonly #rows: ItemRow[] = []

  add({ position, json }: PlainCall): void {
    const at = this.#rows.findLastIndex((row) => row.position <= position) + 1
    if (at === MAX_ROWS) return
    const fields = splitFields(json)
    const item = fields.get('item') ?? [fields.get('args'), fields.get('kwargs')].join(' ')
    this.#rows.splice(at, 0, {
      position,
      item,
      outcome: fields.get('value') ?? fields.get('error') ?? '',
      isError: fields.has('error'),
      isUnverified: fields.has('unverified'),
    })
    this.#rows.splice(MAX_ROWS)
  }

  first(): readonly ItemRow[] {
    return this.#rows
  }
}

/** The start of each field's text. `JSON.parse` would round large integers. */
function splitFields(json: string): Map<string, string> {
  const fields = new Map<string, string>()
  let [depth, start, isInText] = [0, 1, false]
  for (let at = 0; at < json.length; at++) {
    const c = json[at]
    if (c === '"') isInText = !isInText
    else if (isInText) at += Number(c === '\\')
    else if (c === '[' || c === '{') depth++
    else if (depth === 1 && (c === ',' || c === '}')) {
      const colon = json.indexOf(':', start)
      const end = Math.min(at, colon + 1 + MAX_CELL_LENGTH)
      // A copy, because a slice would keep the whole line in memory.
      const text = Buffer.from(json.slice(colon + 1, end)).toString()
      fields.set(json.slice(start + 1, colon - 1), end < at ? `${text}…` : text)
      start = at + 1
    } else if (c === ']' || c === '}') depth--
  }
  return fields
}
