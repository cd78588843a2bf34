export { /** @deprecated */ CooperativeYield as TurnLimit } from './cooperative-yield.ts'
export {
  /** @deprecated */ fileErrorReason as hindranceText,
  /** @deprecated */ toFileError as fileError,
} from './file-errors.ts'
export { /** @deprecated */ digestToBytes as digestBytes } from './ids.ts'
export {
  /** @deprecated */ type GetBlockOptions as BlockOptions,
  /** @deprecated */ getAuthorRateLimit as authorBucket,
} from './ports/mesh.ts'
export {
  /** @deprecated */ type RecordPublicationOptions as PutNextOptions,
  /** @deprecated */ RecordPublisher as OwnRecords,
} from './record-publisher.ts'
export { /** @deprecated */ shellQuote as shellWord } from './shell-quote.ts'
