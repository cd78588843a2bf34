import english from './en/inviting.json' with { type: 'json' }
import { defineMessages } from './index.ts'
import type { InvitingMessages } from './types/inviting.ts'

/** The messages of the Invite screen about where volunteers are, and about an invitation's web page. */
export const invitingMessages = defineMessages<InvitingMessages>(english).inviting
