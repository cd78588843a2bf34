/** A job's record: one signed RO-Crate that anybody can verify and replay. docs/reference/record-format.md specifies it. */

export type { ContentGroup, RecordListing } from './format/listing.ts'
export { describeVerification } from './verify/describe.ts'
export { type Verification, type VerifyOptions, verifyRecord } from './verify/verify.ts'
export { type SavedRecord, saveRecord } from './write/save.ts'
export { type RecordedJob, type RecordOptions, writeRecord } from './write/write.ts'
