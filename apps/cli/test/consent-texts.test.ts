import { digestOfConsentText } from '@askee/consent'
import { AskeeError } from '@askee/core'
import { describe, expect, it } from 'vitest'
import { askForAgreement } from '../src/commands/consent/agreement.ts'
import { explainManifestError } from '../src/commands/consent/grant.ts'
import { formatConsentTable, formatRevocation } from '../src/commands/consent/index.ts'
import { excessLimitWarnings } from '../src/commands/consent/limits.ts'
import { formatCampaignTable } from '../src/commands/jobs/campaigns.ts'

const LIMITS = {
  cpuPercentMax: 25,
  ramMbMax: 256,
  storageGbMax: 1,
  bandwidthMbpsMax: 10,
  maxDurationHours: 1,
  minReputation: 0,
}

describe('the consent and campaign commands', () => {
  it('CON-3 warn about a limit only if the volunteer chose a higher value than the manifest asks for', () => {
    expect(excessLimitWarnings({ ramMbMax: 4096, cpuPercentMax: 25 }, LIMITS)).toEqual([
      '--ram-mb 4096 is more than the manifest asks for; it stays at 256 MiB',
    ])
    expect(excessLimitWarnings({ storageGbMax: 0.5 }, LIMITS)).toEqual([])
  })

  it('CON-3 accept only the hash of the text that they show', async () => {
    const question = { text: 'A\n\nB', differences: null, notes: [], declined: '' }
    const hash = digestOfConsentText(question.text)
    expect(await askForAgreement(question, hash)).toBe(hash)
    await expect(askForAgreement(question, digestOfConsentText('B'))).rejects.toMatchObject({
      code: 'cli/consent-required',
    })
  })

  it('CLI-1 name the file and a remedy when a manifest is invalid', () => {
    const explained = explainManifestError(
      'bad.jwt',
      new AskeeError('consent/signature', 'the signature is not theirs'),
    )
    expect(explained).toMatchObject({
      code: 'consent/signature',
      message: expect.stringMatching(
        /^bad\.jwt .*the signature is not theirs\. Ask the project for it again/,
      ),
    })
    const other = new AskeeError('client/unreachable', 'no agent')
    expect(explainManifestError('bad.jwt', other)).toBe(other)
  })

  it('CLI-1 distinguish an invitation’s expiry from a consent’s expiry', () => {
    const one = { id: 'ab'.repeat(16), live: false, expires: 0, requester: 'node', purpose: 'folding' }
    const row = (phase: 'invited' | 'refused' | 'granted'): string =>
      formatConsentTable([{ ...one, phase }])
        .split('\n')
        .at(-1) as string
    expect(row('invited')).toContain('1970-01-01T00:00:00.000Z (the offer)')
    expect(row('refused')).not.toContain('1970')
    expect(row('granted')).toMatch(/1970-01-01T00:00:00\.000Z +node/)
  })

  it('CON-5 report how long a revocation took, even if no task was running', () => {
    const nothing = {
      consents: [],
      stoppedTasks: 0,
      killMs: null,
      eraseMs: 3.2,
      erasedBlocks: 0,
      sharedBlocks: 0,
    }
    expect(formatRevocation(nothing)).toMatch(/nothing was running.*\n.*after 3\.2 ms/)
  })

  it('CLI-1 do not show a campaign as finished if it ended without any result', () => {
    const volunteers = {
      ready: 0,
      engines: {},
      gone: 0,
      accused: 0,
      ending: 0,
      cramped: 0,
      disreputable: 0,
      unattested: 0,
    }
    const campaign = {
      id: 'cd'.repeat(32),
      purpose: 'folding',
      state: 'finished' as const,
      cancelled: null,
      tasks: 1,
      undecided: 1,
      outcomes: { tasks: 1, succeeded: 0, failed: 0, outputs: 0 },
      volunteers,
      created: 0,
      deadline: 0,
    } as unknown as Parameters<typeof formatCampaignTable>[0][number]
    expect(formatCampaignTable([{ ...campaign, accepted: 0 }])).not.toContain('finished')
    const outcomes = { tasks: 2, succeeded: 1, failed: 0, outputs: 1 }
    expect(formatCampaignTable([{ ...campaign, tasks: 2, accepted: 1, outcomes }])).toContain('finished')
  })
})
