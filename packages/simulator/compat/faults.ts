export {
  /** @deprecated */ DEFAULT_FAULTS as USUAL_FAULTS,
  /** @deprecated */ isNextResultALie as hasTurned,
  /** @deprecated */ SLOW_NODE_DELAY as SLOWNESS,
} from '../src/shared/fault-kinds.ts'
