import { vi } from 'vitest'
import type { Emit, JobContext } from '../src/events.ts'

export const emit = vi.fn<Emit>()
export const context: JobContext = { emit, root: '.', usesStdio: true }
