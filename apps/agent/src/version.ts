/** The version of this release. A test checks that it matches the root package.json. */
export const VERSION = '0.1.0'
