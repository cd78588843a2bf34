/** A job's record: one signed RO-Crate that anybody can verify and replay. docs/reference/record-format.md specifies it. */

export type { ContentGroup, RecordListing } from './format/listing.ts'
export {
  openRecordResults,
  type RecordedPart,
  type RecordedResults,
  type RecordedTask,
  toResultName,
} from './read/results.ts'
export { describeVerification } from './verify/describe.ts'
export { resemblesRecord } from './verify/root.ts'
export { type Verification, type VerifyOptions, verifyRecord } from './verify/verify.ts'
export type { RecordedJob } from './write/parts.ts'
export { type SavedRecord, saveRecord } from './write/save.ts'
export { checkTarget } from './write/target.ts'
export { type ListOptions, listRecord, type RecordOptions, writeRecord } from './write/write.ts'
