/** The API's functions for records. Their code is loaded on first use. */
import type { ControlClient } from '@askee/client'
import { HOUR } from '@askee/core/units'
import { z } from 'zod'
import type * as api from '../../bin/api.js'
import { parse } from './options.ts'

const signal = z.instanceof(AbortSignal).optional()
const recordSchema = z.strictObject({
  signal,
  output: z.string().min(1).optional(),
  authors: z.array(z.string()).optional(),
  license: z.string().optional(),
  maxInputMb: z.number().min(0).max(1e6).optional(),
  dryRun: z.boolean().optional(),
})
const verifySchema = z.strictObject({
  signal,
  sample: z.union([z.int().min(0), z.literal('all')], "expected a count or 'all'").optional(),
  inputs: z.array(z.string()).optional(),
  signer: z.string().optional(),
  timeMs: z
    .int()
    .min(1)
    .max(500 * HOUR)
    .optional(),
})

export async function exportJobRecord(
  client: ControlClient,
  job: string,
  given: api.RecordOptions,
): Promise<api.RecordListing> {
  const options = parse(recordSchema, given)
  const { exportRecord } = await import('../commands/jobs/export-record.ts')
  return exportRecord(client, String(job), { ...options, all: options.dryRun })
}

export async function verifyRecordFile(path: string, given: api.VerifyOptions): Promise<api.Verification> {
  const options = parse(verifySchema, given)
  const { describeVerification, verifyRecord } = await import('@askee/record')
  const found = await verifyRecord(path, options)
  return { ...found, report: describeVerification(found) }
}
