/** The version of this release. `npm version` sets it. */
export const AGENT_VERSION = '0.7.0'
