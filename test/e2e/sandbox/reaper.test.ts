import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { isAlive, listDescendantPids, measureTimeUntilExit, sleep } from '../../escape/processes.ts'
import { nativeTestSkipReason, WARDEN_FRAME_TYPES, WardenTestDriver } from '../../escape/warden.ts'

const missing = nativeTestSkipReason()
if (missing !== null) console.warn(`the reaper: not run here: ${missing}`)

const TIMEOUT = 60_000
let folder = ''
let warden: WardenTestDriver

/** Returns the pid of the warden's descendant with this process name. It waits, because the name is set shortly after REPORT. */
function descendantNamed(name: string): Promise<number> {
  const isNamed = (pid: number) => readFileSync(`/proc/${pid}/comm`, 'utf8').trim() === name
  return vi.waitFor(() => {
    const found = listDescendantPids(warden.pid).find(isNamed)
    if (found === undefined) throw new Error(`expected a process named ${name}`)
    return found
  }, TIMEOUT)
}

describe.skipIf(missing !== null)('the reaper of a killed warden', () => {
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'askee-reaper-'))
    warden = new WardenTestDriver(`cache-directory ${folder}\ncache-key ${'07'.repeat(32)}`)
    await warden.until(WARDEN_FRAME_TYPES.report)
  })
  afterEach(async () => {
    await warden.close()
    rmSync(folder, { recursive: true, force: true })
  })

  it('SBX-5 removes only that warden’s temporary files, and exits', async () => {
    const reaper = await descendantNamed('askee-reaper')
    for (const pid of [warden.pid, process.pid]) writeFileSync(join(folder, `a.${pid}.draft`), '')
    await warden.close()
    expect(await measureTimeUntilExit([reaper], TIMEOUT)).not.toBeNull()
    expect(readdirSync(folder)).toEqual([`a.${process.pid}.draft`])
  })

  it('SBX-5 runs at normal priority, and ends a runner that has idle priority', async () => {
    const reaper = await descendantNamed('askee-reaper')
    const runner = await descendantNamed('askee-runner')
    const policyOf = (pid: number) => Number(readFileSync(`/proc/${pid}/stat`, 'latin1').split(' ')[40])
    const [IDLE, OTHER] = [5, 0]
    expect([policyOf(runner), policyOf(reaper)]).toEqual([IDLE, OTHER])
    await warden.close()
    expect(await measureTimeUntilExit([runner, reaper], TIMEOUT)).not.toBeNull()
  })

  it('SBX-5 ignores termination signals, but exits when the warden ends normally', async () => {
    const reaper = await descendantNamed('askee-reaper')
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.kill(reaper, signal)
    await sleep(50)
    expect(isAlive(reaper)).toBe(true)
    warden.send(WARDEN_FRAME_TYPES.kill)
    await warden.ended
    expect(isAlive(reaper)).toBe(false)
  })
})
