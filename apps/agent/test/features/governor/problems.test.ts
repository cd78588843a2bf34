import type { ReasonCode, StateReasonView } from '@askee/client'
import type { ConsentEntry } from '@askee/consent'
import { AskeeError, type CampaignId, type NodeId } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { Standing } from '@askee/requester'
import { expect, it } from 'vitest'
import { WorkProblems } from '../../../src/features/compute/problems.ts'
import { addProblem, createIdleReason } from '../../../src/features/governor/idle-reasons.ts'

const job = { requester: 'lab' as NodeId, campaign: 'a' as CampaignId }

function createFixture() {
  const machine = { now: 1, free: 0, consentChanged: 0, hasSandbox: true }
  const problems = new WorkProblems({
    clock: { now: () => machine.now, monotonic: () => machine.now },
    freeDiskBytes: () => machine.free,
    checkSandbox: async () => {
      if (!machine.hasSandbox) throw new Error('ENOENT')
    },
  })
  const reasons = (code: ReasonCode = 'work/none'): StateReasonView[] => {
    const manifest = { requester: job.requester, name: 'Lab' }
    const entries = [{ live: true, manifest, changed: machine.consentChanged }] as ConsentEntry[]
    const idle = { ...createIdleReason(code), source: 'work', since: 0 } as const
    const standingWith = () =>
      code === 'admission/blocked' ? ({ status: 'blocked' } as Standing) : undefined
    return addProblem([idle], problems.list(), { entries, leases: [], standingWith, now: machine.now })
  }
  return { machine, problems, reasons, codes: (idle?: ReasonCode) => reasons(idle).map(({ code }) => code) }
}

it('GOV-10 a full disk is the reason for having no task, until space is freed', () => {
  const { machine, problems, codes } = createFixture()
  problems.onTaskError(job, 'blocks/full', new AskeeError('blocks/full', 'no space', { disk: true }))
  expect(codes()).toEqual(['task/disk-full'])
  expect(codes('work/transferring')).toEqual(['task/disk-full', 'work/transferring'])
  expect(codes('rules/user-active')).toEqual(['rules/user-active', 'task/disk-full'])
  machine.now += 60 * MINUTE
  expect(codes()).toEqual(['work/none', 'task/disk-full'])
  machine.free += 1e9
  expect(codes()).toEqual(['work/none'])
})

it('GOV-10 an unknown error is shown as it is, and a routine refusal does not hide it', () => {
  const { problems, reasons, codes } = createFixture()
  problems.onTaskError(job, 'gpu/melted', new Error('too hot'))
  problems.onTaskError(job, 'compute/busy')
  expect(reasons()).toMatchObject([
    { code: 'task/unknown', project: 'Lab', error: { code: 'gpu/melted', message: 'too hot' } },
  ])
  problems.onCompleted(job)
  expect(codes()).toEqual(['work/none'])
})

it('GOV-10 a limit of the consent is named until the consent changes', () => {
  const { machine, problems, codes } = createFixture()
  problems.onTaskError(job, 'consent/storage-never')
  expect(codes()).toEqual(['task/consent-storage'])
  machine.consentChanged = ++machine.now
  expect(codes()).toEqual(['work/none'])
})

it('GOV-10 an exclusion is not repeated beside the standing, and ends when any job takes an offer', () => {
  const { problems, codes } = createFixture()
  problems.onOffer(job, new AskeeError('compute/excluded', 'excluded'))
  expect([codes(), codes('admission/probation')]).toEqual([['task/rejected'], ['admission/probation']])
  problems.onOffer({ ...job, campaign: 'b' as CampaignId })
  expect(codes()).toEqual(['work/none'])
})

it('GOV-10 a failed transfer is not named beside a refusal, or after any task of its project has completed', () => {
  const { problems, codes } = createFixture()
  problems.onTaskError(job, 'mesh/not-found')
  expect([codes(), codes('admission/blocked')]).toEqual([['task/network'], ['admission/blocked']])
  problems.onCompleted({ ...job, campaign: 'b' as CampaignId })
  expect(codes()).toEqual(['work/none'])
})

it('GOV-10 a project’s full disk is not given as a failure of this machine, and only while it recurs', () => {
  const { machine, problems, codes } = createFixture()
  problems.onOffer(job, new AskeeError('mesh/refused', 'refused', { code: 'compute/journal' }))
  machine.now += MINUTE
  expect(codes()).toEqual(['task/rejected'])
  machine.now += MINUTE
  expect(codes()).toEqual(['work/none'])
})

it('GOV-10 a refused offer is named until one is accepted', () => {
  const { problems, codes } = createFixture()
  problems.onOffer(job, new AskeeError('mesh/timeout', 'no response'))
  expect(codes()).toEqual(['work/none'])
  problems.onOffer(job, new AskeeError('mesh/refused', 'refused', { code: 'session/stale' }))
  expect(codes()).toEqual(['task/clock'])
  problems.onOffer(job)
  expect(codes()).toEqual(['work/none'])
})

it('GOV-10 a sandbox that does not start is named for as long as its check fails', async () => {
  const { machine, problems, codes } = createFixture()
  machine.hasSandbox = false
  problems.onTaskError(job, 'fault/start')
  expect(await problems.checkSandbox()).toContain('ENOENT')
  machine.now += 10_000 * MINUTE
  machine.hasSandbox = true
  expect(codes()).toEqual(['task/sandbox'])
  await problems.checkSandbox()
  expect(codes()).toEqual(['work/none'])
})
