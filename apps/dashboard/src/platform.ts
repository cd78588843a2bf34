import { config } from 'zod'

/** Import this first: other modules read these settings while they load. */

// zod would probe for `eval`, which the content security policy forbids.
config({ jitless: true })

// @noble/curves needs Object.hasOwn, which Chromium 83 lacks.
// biome-ignore lint/suspicious/noPrototypeBuiltins: this is the polyfill
Object.hasOwn ??= (object, key) => Object.prototype.hasOwnProperty.call(object, key)
