export { /** @deprecated */ encodeProgramInput as describeInput } from '../src/input.ts'
export { /** @deprecated */ decodeProgramOutput as readOutput } from '../src/output.ts'
