/** Increment this whenever the bytes that `instrument` produces change, so that cached instrumented modules are not reused. */
export const INSTRUMENTATION_CACHE_VERSION = 4

/** From this size on, a module is usually a language runtime, and each pass over its code takes seconds. */
export const LARGE_MODULE_BYTES = 16 * 1024 * 1024

/** Exported i64 global with the remaining fuel. If it is negative when execution ends, the trap is `out-of-fuel`. */
export const FUEL_COUNTER_EXPORT = 'askee_fuel'
/**
 * Name of an i64 global that a resumable task exports. The global holds the fuel that is kept back for later steps: during a
 * step, the task's remaining fuel is `askee_fuel` plus this global. Between steps the global is 0.
 */
export const FUEL_RESERVE_EXPORT = 'askee_fuel_reserve'
/** Fuel of one step of a resumable task, about 0.1 s of work. It affects where checkpoints fall, not the result. */
export const FUEL_PER_STEP = 2 ** 30
/**
 * Once this many bytes of a module's code have been made resumable, the remaining functions are converted to a smaller but slower
 * form. Those functions are mostly library code, which linkers put last.
 */
export const COMPACT_CODE_THRESHOLD_BYTES = 8 * 1024 * 1024
/** Exported i32 global with the remaining stack budget in bytes. If it ends up negative, the trap is `stack-overflow`. */
export const STACK_BUDGET_EXPORT = 'askee_stack'
/**
 * The value to which the global `askee_stack` is set when memory.grow fails because the host is out of memory. The executor
 * reports this as a fault of the node, not as a result of the task.
 */
export const HOST_OOM_SENTINEL = -2_147_483_648

/**
 * Name of an i32 global that a stepwise task exports. The global holds the number of 64-bit words that a checkpoint must save in
 * addition to memory and fuel. For a resumable task, the number includes the saved stack frames.
 */
export const STATE_WORD_COUNT_EXPORT = 'askee_state_words'
/** Name of the exported function `(index i32) -> i64` that reads one 64-bit word of a task's state for a checkpoint. */
export const STATE_GETTER_EXPORT = 'askee_state_get'
/** Name of the exported function `(index i32, word i64)` that restores one 64-bit word of a task's state from a checkpoint. */
export const STATE_SETTER_EXPORT = 'askee_state_set'
/** Name of the exported function that returns all of an instance's state, except its exported memory, to the initial values. */
export const RESET_EXPORT = 'askee_reset'

/**
 * A task's initial stack budget in bytes. Each call is charged at least the size of its stack frame in V8's baseline
 * compiler, so the budget fits V8's default stack of 984 KiB with room left for the host.
 */
export const STACK_BUDGET = 512 * 1024
/** A module that has an export with this name gets the stack budget `DEEP_STACK_BUDGET` instead of `STACK_BUDGET`. */
export const DEEP_STACK_EXPORT = 'askee_deep_stack'
export const DEEP_STACK_BUDGET = 8 * STACK_BUDGET
/** Bytes charged for the fixed part of every stack frame: return address, saved registers and the engine's bookkeeping. */
export const STACK_FRAME_OVERHEAD_BYTES = 64
/** A function that makes no calls is not charged to the stack budget if its stack frame has at most this many bytes. */
export const MAX_UNCHARGED_LEAF_BYTES = 1024
/** V8's `--stack-size` in KiB: more than the largest stack budget needs, and less than a thread's 8 MiB. */
export const V8_STACK_KB = 7000
