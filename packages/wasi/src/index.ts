/**
 * Turns the output of ordinary compilers into tasks. `prepareTask` produces the module that is signed and sent. A WASI
 * preview 1 program is linked with an adapter (`assembly/`) that implements WASI on the four task host functions. Nodes
 * see a plain task, so every engine gives the same result and fuel.
 */

export * from './deprecated.ts'
export { type ImageFile, type ImageLayout, layoutImage } from './image.ts'
export { encodeProgramInput, type ProgramFile, type ProgramInput } from './input.ts'
export { type ProgramOutput, readOutput } from './output.ts'
export { type PreparedTask, type PrepareOptions, prepareTask } from './prepare.ts'
