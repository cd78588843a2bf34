import { fileURLToPath } from 'node:url'

/** The folder with the node that an invitation's page runs in a tab. The agent lies in a lower layer, so it receives the path. */
export const TAB_ASSETS = fileURLToPath(new URL('../../../../tab/build/', import.meta.url))
