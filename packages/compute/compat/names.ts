// The entry point `@askee/compute/protocol/names`, with the aliases of its renamed exports.
export * from '@askee/compute-protocol/names'
export {
  /** @deprecated */ BASELINE_MAX_INPUT_BYTES as COMMON_INPUT_BYTES,
  /** @deprecated */ COMPUTE_PROTOCOL_IDS as PROTOCOLS,
  /** @deprecated */ MAX_BATCH_ENTRIES as MAX_BATCH,
  /** @deprecated */ MAX_DISPUTED_STATE_BYTES as MAX_STATE_BYTES,
  /** @deprecated */ MAX_EMBEDDED_INPUT_BYTES as INLINE_INPUT_BYTES,
  /** @deprecated */ MAX_EMBEDDED_OUTPUT_BYTES as INLINE_OUTPUT_BYTES,
  /** @deprecated */ MAX_LEGACY_CHECKPOINT_BYTES as MAX_CHECKPOINT_BYTES,
  /** @deprecated */ MAX_REVEAL_OUTPUT_BYTES as REVEAL_OUTPUT_BYTES,
  /** @deprecated */ MAX_UNSOLICITED_ASSIGNMENT_BYTES as STRANGE_ASSIGN_BYTES,
} from '@askee/compute-protocol/names'
