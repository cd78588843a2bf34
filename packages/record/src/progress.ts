import { channel } from 'node:diagnostics_channel'

/** Signals each file of an index that is written or read, so that the process can collect the garbage of its tasks. */
export const INDEX_PROGRESS = channel('askee:record-index')
