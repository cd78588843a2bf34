import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { silentLogger, systemTimers } from '@askee/core'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { createFreezer, type Freezer } from '../../src/freezer/index.ts'
import { isXvfbInstalled, openTestDisplay, type TestDisplay } from '../../src/freezer/testing/index.ts'

const stateOf = ({ pid }: ChildProcess): string => {
  const line = readFileSync(`/proc/${pid}/stat`, 'latin1')
  return line.slice(line.lastIndexOf(')') + 2, line.lastIndexOf(')') + 3)
}
/** Whether the child has stopped. On a busy machine that can take about 100 ms after the signal. */
const isStopped = (child: ChildProcess): boolean => stateOf(child) === 'T'

function watcher(): number {
  const own = ['--parent', String(process.pid), '--exact', 'askee-freezer']
  return Number(spawnSync('pgrep', own, { encoding: 'utf8' }).stdout)
}

describe.skipIf(!isXvfbInstalled())('the watcher process (needs Xvfb)', () => {
  let display: TestDisplay
  let freezer: Freezer
  let tasks: ChildProcess[]
  let inputs: number

  beforeAll(async () => {
    display = await openTestDisplay()
    process.env.DISPLAY = display.name
  })
  beforeEach(async () => {
    inputs = 0
    freezer = createFreezer({ timers: systemTimers, logger: silentLogger })
    freezer.onInput(() => inputs++)
    tasks = [1, 2].map(() => spawn('sleep', ['1000'], { stdio: 'ignore' }))
    for (const { pid } of tasks) freezer.hold({ pid: pid!, kind: 'runner' })
    await expect.poll(() => freezer.sights()?.length).toBe(2)
  })
  afterEach(async () => {
    for (const task of tasks) task.kill('SIGKILL')
    await freezer.stop()
  })
  afterAll(() => {
    delete process.env.DISPLAY
    display.close()
  })

  /**
   * Moves the mouse until the freezer reports input. One move may not do: the freezer ignores input for a second after each
   * report.
   */
  const touched = async (): Promise<void> => {
    const before = inputs
    const move = async (): Promise<number> => {
      await display.touch()
      return inputs
    }
    await expect.poll(move).toBeGreaterThan(before)
  }

  it('GOV-2 reports the status of each input source', () => {
    expect(freezer.sights()).toMatchObject([
      { source: 'x11', state: 'watched', detail: display.name },
      { source: 'input devices', state: expect.stringMatching(/^(absent|unknown|watched)$/) },
    ])
  })

  it('GOV-9 reports input on request while there is no task', async () => {
    await freezer.stop()
    freezer.watch()
    await touched()
    expect(inputs).toBeGreaterThan(0)
  })

  it('GOV-5 freezes current and new tasks on input until they are thawed', async () => {
    await touched()
    await expect.poll(() => tasks.map(isStopped)).toEqual([true, true])
    const late = spawn('sleep', ['1000'], { stdio: 'ignore' })
    tasks.push(late)
    freezer.hold({ pid: late.pid!, kind: 'runner' })
    await expect.poll(() => isStopped(late)).toBe(true)
    const begun = performance.now()
    for (let move = 0; move < 500; move++) await display.touch()
    // About one input a second is reported.
    expect(inputs).toBeLessThan(30 + (performance.now() - begun) / 1000)
    const thawed = (): boolean => {
      // Input that has not been reported yet overrides a thaw.
      freezer.thaw()
      return !tasks.some(isStopped)
    }
    await expect.poll(thawed).toBe(true)
    await touched()
    await expect.poll(() => tasks.every(isStopped)).toBe(true)
  })

  it('GOV-5 freezes tasks only on request while freezing on user input is turned off', async () => {
    const [first] = tasks
    const hold = freezer.hold({ pid: first!.pid!, kind: 'runner' })
    hold.freeze()
    await expect.poll(() => tasks.map(isStopped)).toEqual([true, false])
    freezer.heed(false)
    await touched()
    freezer.thaw()
    await touched()
    expect(tasks.map(isStopped)).toEqual([true, false])
    hold.thaw()
    await expect.poll(() => tasks.some(isStopped)).toBe(false)
  })

  it('GOV-5 restarts a watcher process that dies and keeps tasks frozen', async () => {
    await touched()
    freezer.freeze()
    const first = watcher()
    process.kill(first, 'SIGKILL')
    await expect.poll(() => [0, first].includes(watcher())).toBe(false)
    await expect.poll(() => freezer.sights()?.length).toBe(2)
    expect(tasks.every(isStopped)).toBe(true)
    freezer.thaw()
    await expect.poll(() => tasks.some(isStopped)).toBe(false)
  })

  it('GOV-7 resumes a task that was thawed while the watcher process was dead', async () => {
    const hold = freezer.hold({ pid: tasks[0]!.pid!, kind: 'runner' })
    hold.freeze()
    await expect.poll(() => tasks.some(isStopped)).toBe(true)
    const pid = watcher()
    expect(pid).toBeGreaterThan(0)
    process.kill(pid, 'SIGKILL')
    await expect.poll(() => freezer.sights()).toBeNull()
    hold.thaw()
    await expect.poll(() => freezer.sights()?.length).toBe(2)
    await expect.poll(() => tasks.some(isStopped)).toBe(false)
  })
})
