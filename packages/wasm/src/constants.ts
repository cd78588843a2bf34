/** Version of the pass: part of every result digest. */
export const PASS_VERSION = 1

/** Changes whenever `instrument` writes other bytes, even with the same results, so that stored output is not reused. */
export const CONVERSION_VERSION = 1

/** Exported i64 global with the remaining fuel. If it is negative when execution ends, the trap is `out-of-fuel`. */
export const FUEL_GLOBAL = 'askee_fuel'
/** Resumable tasks: remaining fuel beyond the current slice (i64), to be added to `askee_fuel`. It is 0 between steps. */
export const FUEL_RESERVE_GLOBAL = 'askee_fuel_reserve'
/** Fuel of one step of a resumable task, about 0.1 s of work. It affects where checkpoints fall, not the result. */
export const SLICE_FUEL = 2 ** 30
/** Code beyond this many bytes is made resumable in a smaller, slower form. Linkers put libraries last. */
export const COMPACT_FROM = 8 * 1024 * 1024
/**
 * Exported i32 global with the remaining stack budget in bytes. If it is negative when execution ends, the trap is
 * `stack-overflow`.
 */
export const STACK_GLOBAL = 'askee_stack'
/** Value of `askee_stack` after the host failed a memory.grow. That is a node fault, not a task result. */
export const HOST_SHORTAGE = -2_147_483_648

/**
 * Exported i32 global of a task with `step`: the number of 64-bit words in a checkpoint, besides memory and fuel. In a
 * resumable task it includes the saved frames.
 */
export const STATE_WORDS_GLOBAL = 'askee_state_words'
/** Exported function `(index i32) -> i64` that reads one state word. */
export const STATE_GET = 'askee_state_get'
/** Exported function `(index i32, word i64)` that writes one state word. */
export const STATE_SET = 'askee_state_set'

/**
 * A task's initial stack budget in bytes. Each frame is charged at least what V8's baseline compiler uses for it, so
 * the total fits V8's default of 984 KiB with headroom for the host.
 */
export const STACK_BUDGET = 512 * 1024
/** A module that exports anything under this name gets `DEEP_STACK_BUDGET` instead. */
export const DEEP_STACK_EXPORT = 'askee_deep_stack'
export const DEEP_STACK_BUDGET = 8 * STACK_BUDGET
/** Fixed part of a frame: return address, saved registers, spilled bookkeeping. */
export const STACK_FRAME_BYTES = 64
/** Leaf functions whose frame is at most this large are not charged to the stack budget. */
export const STACK_LEAF_BYTES = 1024
/** V8's `--stack-size` in KiB: more than the largest stack budget needs, and less than a thread's 8 MiB. */
export const V8_STACK_KB = 7000
