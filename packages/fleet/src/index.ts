/** The operator's side of a fleet: its folder and its server. The machine's side is in `membership.ts`. */
export { type FleetPolicy, parseJoinCode } from './documents.ts'
export {
  changeFleetAddress,
  createJoinCode,
  type FleetMachine,
  initFleet,
  openFleetFolder,
  publishPolicy,
  removeMachine,
} from './folder.ts'
export { type RunningFleetServer, serveFleet } from './server.ts'
