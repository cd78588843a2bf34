import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Executor } from '@askee/sandbox'
import { expect, it, onTestFinished } from 'vitest'
import { withOutcome } from '../../../apps/cli/src/simulate/faults/executor.ts'
import { MIN_REPEATED } from '../../../packages/requester/src/coordinator/verification/repetitions.ts'
import { askee } from '../../fixtures/askee.ts'
import { writeJobProgram } from '../../fixtures/job-program.ts'
import { AgentMeshFixture, waitForCondition } from '../../fixtures/mesh.ts'

const TIMEOUT = 600_000
/** Four of these tasks are audited. The referee gets the first audit, and at most one other. */
const LONG_TASKS = 48

/** Answers the program's endless tasks after a few seconds, so that only their audits last for ever. */
function endLoops(real: Executor, onLoop: () => void): Executor {
  return {
    start: (signal) => real.start(signal),
    stop: () => real.stop(),
    describe: () => real.describe(),
    execute: async (request) => {
      const input = Buffer.from(request.input)
      if (!input.includes('loop')) return real.execute(request)
      onLoop()
      input.write('done', input.indexOf('loop'))
      return withOutcome(await real.execute({ ...request, input }), (outcome) =>
        setTimeout(2 * MIN_REPEATED, outcome),
      )
    },
  }
}

it("CMP-22 a short job on one own machine ends while another job's audit has the referee's only CPU", {
  timeout: 2 * TIMEOUT,
}, async () => {
  const mesh = new AgentMeshFixture()
  onTestFinished(() => mesh.stop())
  const program = join(mesh.directory, 'print.wasm')
  await writeJobProgram(program)
  const { client } = await mesh.host('researcher', [], { refereeCpus: 1 })
  const { link } = await client.createInvitation({
    purpose: 'tests',
    kinds: ['scientific-compute'],
    private: { own: true },
  })
  let loops = 0
  const executor = (real: Executor): Executor => endLoops(real, () => loops++)
  const machine = await mesh.host('machine', [], { signals: 'none', slots: 8 }, { executor })
  const { id } = await machine.client.join(link)
  await machine.client.agree(id, (await machine.client.review(id, {})).textDigest)
  await waitForCondition(
    'the machine has joined',
    async () => (await client.invitations())[0]?.private?.machines === 1,
  )
  const run = (word: string, tasks: number) =>
    askee([
      ...[
        'run',
        program,
        '--data',
        join(mesh.directory, 'researcher'),
        '--output-dir',
        join(mesh.directory, word),
      ],
      ...['--sweep', `n=1..${tasks}`, '--', `${word}{n}`],
    ])
  const reports = async () => {
    const campaigns = (await client.campaigns()).toSorted((a, b) => a.submitted - b.submitted)
    return Promise.all(campaigns.map((campaign) => client.campaign(campaign.id)))
  }

  const long = run('loop', LONG_TASKS)
  const hasOnlyAuditsLeft = async () => ((await reports())[0]?.confidence?.results ?? 0) >= LONG_TASKS - 2
  await waitForCondition('the machine has repeated the other audits', hasOnlyAuditsLeft, TIMEOUT / 1000)
  expect(loops).toBeGreaterThan(LONG_TASKS)

  const short = await run('value', 24)
  expect(short.code, short.stderr).toBe(0)
  const [first, second] = await reports()
  expect(first?.confidence?.refereed).toBe(0)
  expect(second?.confidence?.refereed).toBeGreaterThan(0)
  await client.cancelled(first?.id ?? '', 'the test has ended')
  await long
})
