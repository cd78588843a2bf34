export type { AttackerKind } from './attackers.ts'
export { type ImpostorReport, simulateImpostors } from './scenario.ts'
