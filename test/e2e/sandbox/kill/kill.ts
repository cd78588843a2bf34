/** Kills an agent or warden with SIGKILL in a chosen phase of a task, and reports leftover processes and files. */
import { spawn } from 'node:child_process'
import {
  chmodSync,
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildTaskFromInstructions } from '@askee/sandbox/testing'
import { buildCountdownTask } from '../../../../packages/sandbox/src/testing/acceptance-stepwise.ts'
import { buildSlowCompilingModule } from '../../../escape/attempts/limits.ts'
import { encodeTaskFrames } from '../../../escape/native-task.ts'
import { isAlive, parentOf, sleep } from '../../../escape/processes.ts'
import { NATIVE_BINARY_PATHS, WardenTestDriver } from '../../../escape/warden.ts'
import { enterPhase, type KillPhase, TASK_PHASES } from './phases.ts'

export type ProcessToKill = 'warden' | 'agent'

export interface KillRoundOptions {
  readonly victim: ProcessToKill
  readonly phase: KillPhase
  /** Milliseconds from the beginning of the phase to the kill. */
  readonly delay: number
}

export interface KillRoundOutcome {
  /** Milliseconds from the kill until all processes had ended; null if one survived. */
  readonly gone: number | null
  /** Leftover files and processes, including zombies that init has not adopted. */
  readonly left: readonly string[]
}

const AGENT = fileURLToPath(new URL('agent.ts', import.meta.url))
/** A process that is still there after this many milliseconds counts as left behind. */
const TIMEOUT = 60_000

/** A temporary folder with uniquely named copies of the warden and runner, so that leftover processes can be found. */
class Site {
  readonly directory = mkdtempSync(join(tmpdir(), 'askee-chaos-'))
  readonly #tag = this.directory.slice(-6)
  readonly warden = join(this.directory, `w-${this.#tag}`)
  readonly runner = join(this.directory, `r-${this.#tag}`)
  readonly cache = join(this.directory, 'cache')
  readonly streams = new Map<KillPhase, string>()

  async prepare(): Promise<this> {
    process.once('exit', () => this.remove())
    for (const [from, to] of [
      [NATIVE_BINARY_PATHS.warden, this.warden],
      [NATIVE_BINARY_PATHS.runner, this.runner],
    ] as const) {
      copyFileSync(from, to)
      chmodSync(to, 0o755)
    }
    const endless = { limits: { fuel: (2n ** 62n) as never } }
    const spin = await buildTaskFromInstructions('(loop $again (br $again))')
    for (const phase of TASK_PHASES) {
      const module =
        phase === 'compile'
          ? buildSlowCompilingModule(2)
          : phase === 'checkpoint'
            ? await buildCountdownTask(100_000)
            : spin
      const path = join(this.directory, `${phase}.stream`)
      writeFileSync(path, encodeTaskFrames(module, { ...endless, input: Uint8Array.of(200) }))
      this.streams.set(phase, path)
    }
    return this
  }

  /** Returns the warden's policy for a phase. The compile phase disables the cache, so that every round compiles. */
  policy(phase: KillPhase): string {
    const cache = `\ncache-directory ${this.cache}\ncache-key ${'07'.repeat(32)}`
    return `runner ${this.runner}${phase === 'compile' ? '' : cache}`
  }

  stream(phase: KillPhase): string {
    return this.streams.get(phase)!
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true })
  }

  processes(): number[] {
    return readdirSync('/proc')
      .map(Number)
      .filter((pid) => Number.isInteger(pid) && this.#isOurs(pid))
  }

  #isOurs(pid: number): boolean {
    try {
      const name = readFileSync(`/proc/${pid}/comm`, 'utf8').trim()
      if (name === `w-${this.#tag}` || name === `r-${this.#tag}`) return true
      return readlinkSync(`/proc/${pid}/exe`).startsWith(this.directory)
    } catch {
      return false
    }
  }

  /** Lists the temporary files that remain in the compiled-module cache. */
  strayFiles(): string[] {
    try {
      return readdirSync(this.cache).filter((name) => !name.endsWith('.compiled'))
    } catch {
      return []
    }
  }
}

let site: Promise<Site> | null = null

function killSite(): Promise<Site> {
  site ??= new Site().prepare()
  return site
}

/** Removes the programs and files of all rounds. */
export async function removeKillTestFiles(): Promise<void> {
  const open = site
  site = null
  if (open !== null) (await open).remove()
}

/** Starts an agent or warden, kills it in the given phase, and reports what it left behind. */
export async function runKillRound({ victim, phase, delay }: KillRoundOptions): Promise<KillRoundOutcome> {
  const here = await killSite()
  const kill = victim === 'warden' ? await startWarden(here, phase) : await startAgent(here, phase)
  await sleep(delay)
  const start = performance.now()
  const ended = kill()
  while (here.processes().some(isAlive)) {
    if (performance.now() - start > TIMEOUT) return { gone: null, left: remains(here) }
    await sleep(0.5)
  }
  const gone = performance.now() - start
  await ended
  while (here.processes().some((pid) => !isOrphan(here, pid)) && performance.now() - start < TIMEOUT)
    await sleep(5)
  return { gone, left: remains(here) }
}

/**
 * Whether init has adopted the process. An adopted zombie does not count as left behind by Askee, because in some containers init
 * never reaps its children.
 */
function isOrphan(here: Site, pid: number): boolean {
  const parent = parentOf(pid) ?? 0
  return parent !== process.pid && !here.processes().includes(parent)
}

function remains(here: Site): string[] {
  const processes = here
    .processes()
    .filter((pid) => isAlive(pid) || !isOrphan(here, pid))
    .map((pid) => `process ${pid}${isAlive(pid) ? '' : ' (zombie)'}`)
  for (const pid of here.processes()) if (isAlive(pid)) process.kill(pid, 'SIGKILL')
  return [...processes, ...here.strayFiles().map((name) => `file ${name}`)]
}

async function startWarden(here: Site, phase: KillPhase): Promise<() => Promise<unknown>> {
  const warden = new WardenTestDriver(here.policy(phase), [], here.warden)
  const ready = enterPhase(warden, phase, readFileSync(here.stream(phase)))
  await Promise.race([ready, warden.ended])
  return () => warden.close()
}

async function startAgent(here: Site, phase: KillPhase): Promise<() => Promise<unknown>> {
  const args = [AGENT, phase, here.stream(phase), here.warden, here.policy(phase)]
  const agent = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = new Promise((resolve) => agent.once('exit', resolve))
  await Promise.race([new Promise((resolve) => agent.stdout.once('data', resolve)), ended])
  return () => {
    agent.kill('SIGKILL')
    return ended
  }
}
