/** The version of this release. A test checks that it matches the root package.json. */
export const AGENT_VERSION = '0.1.0'
