import { config } from 'zod'

/** Configures libraries for the browser. Import this module first, because other modules read these settings as they load. */

// zod would probe for `eval`, which the content security policy forbids.
config({ jitless: true })
