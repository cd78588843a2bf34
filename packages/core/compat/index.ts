export { /** @deprecated */ CooperativeYield as TurnLimit } from '../src/cooperative-yield.ts'
export {
  /** @deprecated */ fileErrorReason as hindranceText,
  /** @deprecated */ toFileError as fileError,
} from '../src/file-errors.ts'
export { /** @deprecated */ digestToBytes as digestBytes } from '../src/ids.ts'
export {
  /** @deprecated */ type GetBlockOptions as BlockOptions,
  /** @deprecated */ getAuthorRateLimit as authorBucket,
} from '../src/ports/mesh.ts'
export {
  /** @deprecated */ type RecordPublicationOptions as PutNextOptions,
  /** @deprecated */ RecordPublisher as OwnRecords,
} from '../src/record-publisher.ts'
export { /** @deprecated */ shellQuote as shellWord } from '../src/shell-quote.ts'
