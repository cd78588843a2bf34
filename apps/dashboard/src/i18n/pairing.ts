import english from './en/pairing.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { PairingMessages } from './types/pairing.ts'

/** The messages of "Add my other computer". */
export const pairingMessages = defineMessages<PairingMessages>(english).pairing
