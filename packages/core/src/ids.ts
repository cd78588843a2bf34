import { fromHex } from './bytes.ts'

declare const brand: unique symbol
/** Brands a type, so that the compiler does not accept one kind of id in place of another. */
export type Brand<T, Name extends string> = T & { readonly [brand]: Name }

/** libp2p peer id of an Ed25519 key in base58btc, e.g. `12D3KooW…`. */
export type NodeId = Brand<string, 'NodeId'>
/** A SHA-256 hash as 64 lower-case hexadecimal characters. It identifies a block. */
export type Digest = Brand<string, 'Digest'>
/** Digest of a signed campaign manifest. */
export type CampaignId = Brand<string, 'CampaignId'>
/** Identifies a task as `<campaign id>/<index of the input>`. */
export type TaskId = Brand<string, 'TaskId'>
/** Identifies the assignment of one task replica to one node: 128 random bits in hexadecimal. */
export type LeaseId = Brand<string, 'LeaseId'>
/** Unit of work done by instrumented WebAssembly; see docs/reference/determinism.md. */
export type Fuel = Brand<bigint, 'Fuel'>
/** A span of time in milliseconds. */
export type Milliseconds = number
/** Milliseconds since 1970-01-01T00:00:00Z, by this machine's wall clock. */
export type Timestamp = number

/** Returns the 32 raw bytes of a digest. */
export function digestToBytes(digest: Digest): Uint8Array {
  return fromHex(digest)
}

/** Whether `text` is the text form of a digest. */
export function isDigest(text: unknown): text is Digest {
  return typeof text === 'string' && /^[0-9a-f]{64}$/.test(text)
}
