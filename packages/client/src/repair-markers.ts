/** Empty files in the data directory, through which the app and the command communicate with an agent that cannot start. */

/** Exists while damage keeps the agent from starting. */
export const REPAIR_NEEDED_FILE = 'repair-needed'
/** Makes the agent's next start repair its data. */
export const REPAIR_REQUESTED_FILE = 'repair-requested'
