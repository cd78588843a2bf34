/** Durations in milliseconds and sizes in bytes. This entry point loads nothing else, so small bundles can import it. */
import type { Milliseconds } from './ids.ts'

export const SECOND: Milliseconds = 1000
export const MINUTE: Milliseconds = 60_000
export const HOUR: Milliseconds = 3_600_000
export const DAY: Milliseconds = 86_400_000

export const KIB = 1024
export const MIB = 1_048_576
export const GIB = 1_073_741_824
