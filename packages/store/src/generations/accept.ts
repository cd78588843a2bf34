/** The command by which the user confirms that older data was restored on purpose. */
export const ACCEPT_RESTORED_COMMAND = 'askee data accept-restored'
