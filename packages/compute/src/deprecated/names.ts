// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/compute/protocol/names`, with the aliases of its renamed exports.
export * from '../protocol/names.ts'
/** @deprecated Use {@link BASELINE_MAX_INPUT_BYTES}. */
export { BASELINE_MAX_INPUT_BYTES as COMMON_INPUT_BYTES } from '../protocol/names.ts'
/** @deprecated Use {@link MAX_REVEAL_OUTPUT_BYTES}. */
export { MAX_REVEAL_OUTPUT_BYTES as REVEAL_OUTPUT_BYTES } from '../protocol/names.ts'
/** @deprecated Use {@link MAX_UNSOLICITED_ASSIGNMENT_BYTES}. */
export { MAX_UNSOLICITED_ASSIGNMENT_BYTES as STRANGE_ASSIGN_BYTES } from '../protocol/names.ts'
/** @deprecated Use {@link MAX_BATCH_ENTRIES}. */
export { MAX_BATCH_ENTRIES as MAX_BATCH } from '../protocol/names.ts'
/** @deprecated Use {@link MAX_DISPUTED_STATE_BYTES}. */
export { MAX_DISPUTED_STATE_BYTES as MAX_STATE_BYTES } from '../protocol/names.ts'
/** @deprecated Use {@link MAX_LEGACY_CHECKPOINT_BYTES}. */
export { MAX_LEGACY_CHECKPOINT_BYTES as MAX_CHECKPOINT_BYTES } from '../protocol/names.ts'
/** @deprecated Use {@link MAX_EMBEDDED_INPUT_BYTES}. */
export { MAX_EMBEDDED_INPUT_BYTES as INLINE_INPUT_BYTES } from '../protocol/names.ts'
/** @deprecated Use {@link MAX_EMBEDDED_OUTPUT_BYTES}. */
export { MAX_EMBEDDED_OUTPUT_BYTES as INLINE_OUTPUT_BYTES } from '../protocol/names.ts'
/** @deprecated Use {@link COMPUTE_PROTOCOL_IDS}. */
export { COMPUTE_PROTOCOL_IDS as PROTOCOLS } from '../protocol/names.ts'
