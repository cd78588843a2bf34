export {
  /** @deprecated */ changeFleetAddress as moveFleet,
  /** @deprecated */ createJoinCode as makeCode,
  /** @deprecated */ openFleetFolder as openFleet,
  /** @deprecated */ parseJoinCode as readCode,
  /** @deprecated */ type RunningFleetServer as FleetService,
} from '@askee/fleet'
