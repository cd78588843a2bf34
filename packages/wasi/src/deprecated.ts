export { /** @deprecated */ encodeProgramInput as describeInput } from './input.ts'
export { /** @deprecated */ decodeProgramOutput as readOutput } from './output.ts'
