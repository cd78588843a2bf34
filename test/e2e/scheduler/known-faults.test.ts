import { spawn } from 'node:child_process'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { waitForCommandExit } from '../../fixtures/askee.ts'
import { CI_SEEDS, KNOWN_FAULTS } from '../../fuzz/known-faults.ts'

/** The kind of scenario that finds each fault. Skipping the other seeds only saves time. */
const FOUND_BY: Record<string, string> = {
  'recalled-audits': 'collusion',
  'lost-backup': 'backlog',
  'slow-backups': 'backlog',
  'closed-tab-is-awaited': 'backlog',
  'load-makes-load': 'overload',
  'audits-queue-on-one-cpu': 'servers',
  'short-job-waits-for-referee': 'servers',
  'faulty-host-returns': 'site',
  'successor-is-not-accused': 'moves',
}

/** The faults that CI's seeds must find. */
const FOUND_IN_CI = ['one-vote-suffices', 'no-audits', 'one-lease-for-each-volunteer']

/** The seed that last found each fault. It is tried first, which saves minutes until a change of the scheduler outdates it. */
const LAST_FOUND_AT: Record<string, number> = {
  'false-failures': 51,
  'recalled-audits': 168,
  'lost-backup': 1489,
  'slow-backups': 1599,
  'load-makes-load': 867,
  'finished-task-runs-again': 43,
  'large-task-idles-slots': 154,
  'closed-tab-is-awaited': 2047,
  'one-vote-suffices': 16,
  'no-audits': 14,
  'one-lease-for-each-volunteer': 14,
  'audits-queue-on-one-cpu': 118,
  'short-job-waits-for-referee': 99,
  'faulty-host-returns': 5,
  'successor-is-not-accused': 478,
  'job-submitted-twice': 155,
  'wait-without-reason': 4,
  'anyone-is-admitted': 4,
  'removal-is-ignored': 4,
  'purpose-is-gossiped': 4,
  'any-input-is-served': 4,
}

async function fuzz(...args: readonly string[]) {
  return waitForCommandExit(spawn(process.execPath, ['test/fuzz/main.ts', ...args]))
}

describe('the fuzzer', () => {
  it.for(chooseCaseCount(FOUND_IN_CI, Object.keys(KNOWN_FAULTS)))(
    'SIM-3 finds the fault %s when it is put back',
    async (fault) => {
      const limit = FOUND_IN_CI.includes(fault)
        ? ['--seeds', `${CI_SEEDS}`]
        : ['--profile', FOUND_BY[fault] ?? 'small', '--seeds', '500']
      const search = (...seeds: string[]) => fuzz('--put-back', fault, ...seeds, '--jobs', '1')
      const shortcut = await search('--from', `${LAST_FOUND_AT[fault] ?? 1}`, '--seeds', '1')
      const { stdout } = shortcut.code === 0 ? await search('--from', '1', ...limit) : shortcut
      const [, seed = ''] = /^seed (\d+) failed/m.exec(stdout) ?? []
      expect(seed, stdout).not.toBe('')
      console.log(`${fault}: found by seed ${seed}`)
      expect(stdout).not.toMatch(/its process ended|an agent crashed/)
      const [, replay = ''] = /^replay it: .* -- (.*) --put-back/m.exec(stdout) ?? []
      expect(await fuzz(...replay.split(' '))).toMatchObject({ code: 0 })
    },
  )
})
