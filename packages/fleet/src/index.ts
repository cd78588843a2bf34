/** The operator's side of a fleet: its folder and its server. The machine's side is in `membership.ts`. */
export { type FleetPolicy, readCode } from './documents.ts'
export {
  type FleetMachine,
  initFleet,
  makeCode,
  moveFleet,
  openFleet,
  publishPolicy,
  removeMachine,
} from './folder.ts'
export { type FleetService, serveFleet } from './server.ts'
