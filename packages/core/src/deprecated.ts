// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link CooperativeYield}. */
export { CooperativeYield as TurnLimit } from './cooperative-yield.ts'
/** @deprecated Use {@link fileErrorReason}. */
export { fileErrorReason as hindranceText } from './file-errors.ts'
/** @deprecated Use {@link authorRateLimit}. */
export { authorRateLimit as authorBucket } from './ports/mesh.ts'
/** @deprecated Use {@link RecordPublisher}. */
export { RecordPublisher as OwnRecords } from './record-publisher.ts'
/** @deprecated Use {@link shellQuote}. */
export { shellQuote as shellWord } from './shell-quote.ts'
/** @deprecated Use {@link PublishRecordOptions}. */
export type { PublishRecordOptions as PutNextOptions } from './record-publisher.ts'
