// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link createJoinCode}. */
export { createJoinCode as makeCode } from '@askee/fleet'
/** @deprecated Use {@link changeFleetAddress}. */
export { changeFleetAddress as moveFleet } from '@askee/fleet'
/** @deprecated Use {@link parseJoinCode}. */
export { parseJoinCode as readCode } from '@askee/fleet'
/** @deprecated Use {@link RunningFleetServer}. */
export type { RunningFleetServer as FleetService } from '@askee/fleet'
/** @deprecated Use {@link openFleetFolder}. */
export { openFleetFolder as openFleet } from '@askee/fleet'
