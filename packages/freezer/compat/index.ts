export {
  /** @deprecated */ type InputSourceStatus as InputSight,
  /** @deprecated */ SIMULATED_INPUT_SIGNAL as TOUCH,
  /** @deprecated */ type TaskHandle as TaskHold,
  /** @deprecated */ type TaskProcess as HeldProcess,
} from '../src/messages.ts'
export { /** @deprecated */ restorePriority as hurry } from '../src/restore-priority.ts'
