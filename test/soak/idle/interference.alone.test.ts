import { spawn, spawnSync } from 'node:child_process'
import { describe, expect, it } from 'vitest'
import type { InterferenceCondition } from '../../../packages/simulator/src/scenarios/interference/conditions.ts'
import type { MeasuredInterference } from '../../../packages/simulator/src/scenarios/interference/measure.ts'
import { recordFigure } from '../../bench/record-figure.ts'
import { ASKEE_BIN_PATH, startAskee, waitForCommandExit } from '../../fixtures/askee.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'

/** CPU use at which tasks count as running, as a percentage of all cores. */
const BUSY = 20
const IDLE = 5

/** Lists the pids in a process group. */
function inGroup(group: number, ...which: readonly string[]): string {
  return spawnSync('pgrep', ['-g', String(group), ...which], { encoding: 'utf8' }).stdout
}

describe.skipIf(process.platform !== 'linux')('askee interference measure --quick', () => {
  it('GOV-6 M-7 measures a slowdown from deliberately greedy programs, but none from an agent that gives way to the user', async ({
    skip,
  }) => {
    const begun = performance.now()
    const { stdout } = await waitForCommandExit(startAskee(['interference', 'measure', '--quick', '--json']))
    recordFigure('GOV-6', (performance.now() - begun) / 1000)
    const { verdict, reason, conditions, autogroup } = JSON.parse(stdout) as MeasuredInterference
    const seen = conditions.map(({ rows, ...one }) => ({
      ...one,
      slower: rows.filter((row) => row.verdict === 'fail'),
    }))
    console.log(JSON.stringify({ verdict, reason, seen }))
    if (verdict === 'inconclusive') expect(reason).toEqual(expect.any(String))
    const of = (name: InterferenceCondition) => conditions.find(({ condition }) => condition === name)
    // Tasks run only until the input, which follows a warm-up, and while the user is away.
    expect(of('frozen')?.own).toBeLessThan(BUSY)
    // If other programs keep the machine busy, one more makes no measurable difference, and the report notes that.
    if ((of('alone-again')?.others ?? 0) >= BUSY) skip('other programs keep this machine busy')
    expect(of('returning')?.own).toBeGreaterThan(IDLE)
    expect(of('control-normal')?.verdict).toBe('fail')
    // With autogroup scheduling, a niced program in its own session gets as much CPU time as any other.
    if (autogroup) expect(of('control-nice')?.verdict).toBe('fail')
    expect(verdict, JSON.stringify(conditions, null, 1)).not.toBe('fail')
  })

  it('GOV-6 exits on Ctrl-C during a measurement and leaves no agent running', async ({ onTestFinished }) => {
    // A terminal sends SIGINT to the whole process group, including the agents.
    const command = spawn(process.execPath, [ASKEE_BIN_PATH, 'interference', 'measure', '--quick'], {
      detached: true,
    })
    onTestFinished(() => void command.kill('SIGKILL'))
    const all = waitForCommandExit(command)
    // Agents that are not being measured are suspended.
    await waitForCondition('it measures', async () => inGroup(command.pid!, '--runstates', 'T') !== '')
    process.kill(-command.pid!, 'SIGINT')
    expect(await all).toMatchObject({ code: 1, stderr: expect.stringMatching(/interference\/interrupted/) })
    // Exclude zombies, which stay in the process table for a moment.
    await expect.poll(() => inGroup(command.pid!, '--runstates', 'DRSTt')).toBe('')
  })
})
