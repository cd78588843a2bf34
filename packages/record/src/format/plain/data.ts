/** Python's values as data, whether they were read from a pickle or from a message of `_guest/codec.py`. */

/** An `int` is a bigint, and a `float` a number. */
export type Data = null | boolean | string | bigint | number | Buffer | Node

/** A container, or a value of another type. The tags and fields are those of `_guest/codec.py`, except for a pickle's own. */
export interface Node {
  readonly tag: string
  readonly fields: Data[]
  /** What a pickle passes to an object after creating it. */
  state?: Data
  /** The elements that a pickle adds to an object, or its keys and values. */
  added?: Data[]
}

/** Bounds the memory that one pickle or message can take. */
export const MAX_ELEMENTS = 4_000_000
export const MAX_DEPTH = 200

export function node(tag: string, ...fields: Data[]): Node {
  return { tag, fields }
}

export function isNode(data: Data | undefined): data is Node {
  return typeof data === 'object' && data !== null && !Buffer.isBuffer(data)
}

/** The fields of a node with this tag. */
export function fieldsOf(data: Data | undefined, tag: string): Data[] | undefined {
  return isNode(data) && data.tag === tag ? data.fields : undefined
}

/** Stands for a value that has no plain form. */
export function omitted(reason: string): Node {
  return node('omitted', reason)
}

/** The readers throw only this error for malformed data, so that no other failure can change a record's values. */
export class MalformedData extends Error {}

export function check(condition: boolean): asserts condition {
  if (!condition) throw new MalformedData()
}

export function unlessMalformed<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof MalformedData) return undefined
    throw error
  }
}
