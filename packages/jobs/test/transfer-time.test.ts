import type { ControlClient } from '@askee/client'
import { expect, it } from 'vitest'
import { type JobData, noteTransferTime } from '../src/campaign/transfer-time.ts'

const JOB: JobData = {
  purpose: 'corals',
  tasks: 4,
  replicas: 2,
  inputBytes: 200e6,
  commonBytes: 0,
  maxTaskTime: 3_600_000,
}

async function noteFor(bandwidthMbpsMax: number, uploadBytesPerSecond: number, job: Partial<JobData> = {}) {
  const client = {
    invitations: async () => [{ purpose: 'corals', limits: { bandwidthMbpsMax } }],
    volunteers: async () => ({ totals: { states: { 'no-task': 4 }, cpus: 4 } }),
  } as unknown as ControlClient
  return (await noteTransferTime(client, { uploadBytesPerSecond }, { ...JOB, ...job }))?.message
}

it('NET-8 reports the transfer time of a job, and what limits it', async () => {
  expect(await noteFor(10, 0)).toMatch(
    /200 MB takes about 1m20s, .*invitation.* 10 Mbit.*unless a task takes more than 40s/,
  )
  expect(await noteFor(10, 125_000)).toMatch(/about 53m20s, .*sent at most 1 Mbit/)
  expect(await noteFor(10, 0, { maxTaskTime: 10_000 })).toContain('longer than its computing.')
})

it('NET-8 a job gets no note if its data is quick, or little for each task', async () => {
  expect(await noteFor(1000, 0)).toBeUndefined()
  expect(await noteFor(10, 0, { tasks: 10_000 })).toBeUndefined()
})
