/** The command by which the user accepts a deliberately restored copy. */
export const ACCEPT_RESTORED_COMMAND = 'askee data accept-restored'
