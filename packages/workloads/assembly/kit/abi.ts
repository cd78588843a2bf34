/**
 * The four functions that a task may import. Tasks have no clock, entropy, files or network. Pointers are offsets into
 * the task's own memory, and a range outside it traps.
 */

/** Returns the size of the input in bytes. */
// @ts-ignore: decorator
@external('askee', 'input_size')
export declare function inputSize(): i32

/** Copies up to `len` bytes of the input, starting at `offset`, to `dst`. Returns how many were copied. */
// @ts-ignore: decorator
@external('askee', 'input_read')
export declare function inputRead(dst: usize, offset: i32, len: i32): i32

/** Appends `len` bytes at `src` to the output. Output past the task's limit ends the task with a trap. */
// @ts-ignore: decorator
@external('askee', 'output_write')
export declare function outputWrite(src: usize, len: i32): void

/** Writes one line to the log of the node that runs the task. It is never part of the result. */
// @ts-ignore: decorator
@external('askee', 'log')
export declare function logWrite(src: usize, len: i32): void
