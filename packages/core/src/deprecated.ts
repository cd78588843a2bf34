// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link CooperativeYield}. */
export { CooperativeYield as TurnLimit } from './cooperative-yield.ts'
/** @deprecated Use {@link fileErrorReason}. */
export { fileErrorReason as hindranceText } from './file-errors.ts'
/** @deprecated Use {@link getAuthorRateLimit}. */
export { getAuthorRateLimit as authorBucket } from './ports/mesh.ts'
/** @deprecated Use {@link RecordPublisher}. */
export { RecordPublisher as OwnRecords } from './record-publisher.ts'
/** @deprecated Use {@link shellQuote}. */
export { shellQuote as shellWord } from './shell-quote.ts'
/** @deprecated Use {@link RecordPublicationOptions}. */
export type { RecordPublicationOptions as PutNextOptions } from './record-publisher.ts'
/** @deprecated Use {@link digestToBytes}. */
export { digestToBytes as digestBytes } from './ids.ts'
/** @deprecated Use {@link toFileError}. */
export { toFileError as fileError } from './file-errors.ts'
/** @deprecated Use {@link GetBlockOptions}. */
export type { GetBlockOptions as BlockOptions } from './ports/mesh.ts'
