/**
 * Why a task failed. `time` and `memory` mean that it exceeded the campaign's limit; `volunteer-time` and
 * `volunteer-memory`, that it exceeded a volunteer's lower limit.
 */
export type FailureCause = 'time' | 'memory' | 'volunteer-time' | 'volunteer-memory' | 'module' | 'engine'

/** Error code for a task that exceeded a volunteer's time limit, where that limit is lower than the campaign's. */
export const VOLUNTEER_TIME_LIMIT_CODE = 'consent/task-time'
export const VOLUNTEER_MEMORY_LIMIT_CODE = 'consent/task-memory'
/** Error code for a task that an agent may well compute: a browser has a smaller stack, and leaves some traps unclear. */
export const BROWSER_LIMIT_CODE = 'fault/browser-limit'

/** Error code with which a worker refuses a requester whose release is no longer supported. */
export const OUTDATED_PROJECT_CODE = 'compute/project-outdated'

/** Maps a worker's error code to a failure cause; undefined if the code does not mean that the task itself failed. */
export function classifyFailure(code: string): FailureCause | undefined {
  if (code === 'fault/wall-time') return 'time'
  if (code === 'fault/host-memory') return 'memory'
  if (code === VOLUNTEER_TIME_LIMIT_CODE) return 'volunteer-time'
  if (code === VOLUNTEER_MEMORY_LIMIT_CODE) return 'volunteer-memory'
  if (code === 'fault/module' || code.startsWith('wasm/')) return 'module'
  return code.startsWith('fault/') || code === 'compute/internal' ? 'engine' : undefined
}

export function isVolunteerLimitCode(code: string): boolean {
  return [VOLUNTEER_TIME_LIMIT_CODE, VOLUNTEER_MEMORY_LIMIT_CODE, BROWSER_LIMIT_CODE].includes(code)
}

const ROUTINE_CODES = [
  'consent/suspended',
  'consent/revoked',
  'consent/expired',
  'consent/not-admitted',
  'compute/busy',
  'compute/duplicate',
  'compute/queued',
  'compute/overdue',
  'compute/dropped',
  'compute/interrupted',
  'compute/stopped',
  'compute/deadline',
  'compute/finished',
  'compute/unknown-campaign',
  'compute/quarantined',
  'mesh/rate-limited',
  'mesh/paused',
  'mesh/stopped',
  'mesh/unreachable',
  'mesh/unsupported-protocol',
]

/**
 * Whether a lease or an offer that ends with this code needs no explanation of its own: it is part of scheduling, or follows from
 * a pause, an absence or a standing, which both sides show already. Every other code is shown to both sides (GOV-10).
 */
export function isRoutineCode(code: string): boolean {
  return ROUTINE_CODES.includes(code) || code.startsWith('admission/')
}
