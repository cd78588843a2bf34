import type { NodeId } from '@askee/core'
import { z } from 'zod'

export const wholeNumber = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER)
export const sequenceNumber = z.number().int().min(1).max(Number.MAX_SAFE_INTEGER)
export const nodeIdSchema = z
  .string()
  .max(64)
  .transform((id) => id as NodeId)
