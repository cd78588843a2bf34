/**
 * Turns the output of ordinary compilers into tasks. `prepareTask` produces the module that is signed and sent. A WASI preview 1
 * program is linked with an adapter (`assembly/`), which implements WASI with the four host functions that tasks may import.
 * Nodes then run the program like any other task, so every engine gives the same result and uses the same fuel.
 */

export { computeImageLayout, type ImageFile, type ImageLayout } from './image.ts'
export { encodeProgramInput, encodeProgramInputParts, type ProgramFile, type ProgramInput } from './input.ts'
export { decodeProgramOutput, isProgramOutput, type ProgramOutput } from './output.ts'
export {
  indexProgramOutput,
  type OutputPart,
  type OutputSource,
  type ProgramOutputIndex,
  sliceOutput,
  tryIndexProgramOutput,
} from './output-index.ts'
export { type PreparedTask, type PrepareOptions, prepareTask, resizePythonTask } from './prepare.ts'
export { extractReport, LIBRARY_VARIABLE, type TaskReport } from './report.ts'
