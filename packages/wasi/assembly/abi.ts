/** The adapter's imports: the task interface (docs/reference/determinism.md) and the program's entry point. */

// @ts-expect-error: decorator
@external('askee', 'input_size')
export declare function inputSize(): i32

// @ts-expect-error: decorator
@external('askee', 'input_read')
export declare function inputRead(dst: u32, offset: u32, len: u32): i32

// @ts-expect-error: decorator
@external('askee', 'shared_read')
export declare function sharedRead(dst: u32, offset: u64, len: u32): i32

// @ts-expect-error: decorator
@external('askee', 'output_write')
export declare function outputWrite(src: u32, len: u32): void

// @ts-expect-error: decorator
@external('askee', 'log')
export declare function logWrite(src: u32, len: u32): void

// @ts-expect-error: decorator
@external('program', 'start')
export declare function programStart(): void
