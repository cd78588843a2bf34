/** The operator's side of a fleet: its folder, and the service that machines ask. Machines are in `areas/fleet.ts`. */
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
