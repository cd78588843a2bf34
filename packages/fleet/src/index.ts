/** The operator's side of a fleet: its folder and its server. The machine's side is in `membership.ts`. */
export { encodeJoinCode, type FleetPolicy, parseJoinCode } from './documents.ts'
export { listAuthorityExpiries, listFleetExpiries, listNodeCertificateExpiries } from './expiries.ts'
export { fetchInvitation } from './fetch-invitation.ts'
export {
  changeFleetAddress,
  createJoinCode,
  type FleetMachine,
  initFleet,
  joinCodeId,
  listJoinCodes,
  openFleetFolder,
  publishAlert,
  publishDismissal,
  publishPolicy,
  removeMachine,
  revokeJoinCode,
} from './folder.ts'
export { assessMachine, type MachineStatus } from './machine-status.ts'
export { readLinkManifest } from './policy-projects.ts'
export { type RunningFleetServer, serveFleet } from './server.ts'
