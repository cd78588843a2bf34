import { setTimeout as sleep } from 'node:timers/promises'
import { benchmarkSize } from '@askee/core/testing'
import { DAY, MINUTE } from '@askee/core/units'
import { inviteCrowd, runSweep } from '../fixtures/crowd/project.ts'
import { ASKEE } from '../fixtures/internet/agents.ts'
import { acceptInvitation, Deployment } from '../fixtures/internet/deployment.ts'
import { SimulatedInternet } from '../fixtures/internet/internet.ts'
import type { RunningAgent } from '../fixtures/mesh.ts'
import type { BenchmarkReport, ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'

const SMALL = benchmarkSize(6, 2)
const LARGE = benchmarkSize(24, 2)
const RESTORES = benchmarkSize(10, 1)
/** Time for the connections of the start and of the job to close. */
const SETTLING = benchmarkSize(5 * MINUTE, 0)

/** Megabytes a day. */
interface Rates {
  readonly lines: readonly number[]
  readonly counted: readonly number[]
}

/** `askee serve`, and volunteers in their own homes. Further homes are for the restores. */
class Project {
  readonly #deployment: Deployment
  readonly #size: number
  readonly #volunteers: RunningAgent[] = []
  readonly #meters: (() => number)[] = []
  #server!: RunningAgent

  constructor(size: number, spareHomes: number) {
    this.#size = size
    this.#deployment = new Deployment({ command: ASKEE, homes: size + spareHomes })
  }

  async start(): Promise<void> {
    const { agents } = this.#deployment
    this.#server = await this.#deployment.serve()
    const link = await inviteCrowd(agents.dataOf('public1'))
    for (let home = 1; home <= this.#size; home++) {
      this.#meters.push(agents.net.meterLine(home))
      const volunteer = await this.#deployment.agent(`home${home}`, ['--unattended'])
      await acceptInvitation(volunteer, link)
      this.#volunteers.push(volunteer)
    }
  }

  /** Runs jobs until every volunteer has worked, because only then does it publish its relationships. */
  async work(): Promise<void> {
    const { agents } = this.#deployment
    for (let round = 1; ; round++) {
      const { code, stderr } = await runSweep(
        agents.dataOf('public1'),
        agents.dataOf(`results-${round}`),
        this.#size + round,
      )
      if (code !== 0) throw new Error(`the job failed: ${stderr}`)
      const all = await Promise.all(this.#volunteers.map(({ client }) => client.status()))
      if (all.every(({ worker }) => worker.completed > 0)) return
    }
  }

  /** Returns the recovery codes of the volunteers that `restore` replaces. */
  async createCodes(count: number): Promise<string[]> {
    const codes: string[] = []
    for (const { client } of this.#volunteers.slice(0, count)) codes.push((await client.recoveryCode()).code)
    return codes
  }

  async measure(during: () => Promise<unknown>): Promise<Rates> {
    const read = async (): Promise<Rates> => ({
      lines: this.#meters.map((meter) => meter()),
      counted: await Promise.all(
        this.#volunteers.map(async ({ client }) => (await client.status()).traffic?.totalBytes ?? 0),
      ),
    })
    const [before, began] = [await read(), performance.now()]
    await during()
    const [after, days] = [await read(), (performance.now() - began) / DAY]
    const rates = (name: keyof Rates): number[] =>
      after[name].map((bytes, i) => (bytes - (before[name][i] as number)) / 1e6 / days)
    return { lines: rates('lines'), counted: rates('counted') }
  }

  /** Replaces a volunteer with a new computer, and returns whether that finds the core and the lasting fragment. */
  async restore(index: number, code: string): Promise<boolean> {
    await this.#volunteers[index]?.kill()
    const { computer, core, projects } = await this.#deployment.restore(`home${this.#size + index + 1}`, code)
    await computer.kill()
    return core && projects.length === 1
  }

  stopServer(): Promise<void> {
    return this.#server.kill()
  }

  remove(): Promise<void> {
    return this.#deployment.remove()
  }
}

/** M-34: the traffic of idle volunteers in a small and a large project, side by side, and restores in the large one. */
export async function measureIdleTraffic(
  log: ProgressLogger,
  minutes: number,
): Promise<BenchmarkReport | null> {
  const skipReason = SimulatedInternet.skipReason()
  if (skipReason !== undefined) {
    log(`M-34 is skipped: ${skipReason}`)
    return null
  }
  const [small, large] = [new Project(SMALL, 0), new Project(LARGE, RESTORES + 1)]
  try {
    log(`M-34: starting projects of ${SMALL} and ${LARGE} volunteers …`)
    await small.start()
    await large.start()
    await small.work()
    const working = await large.measure(() => large.work())
    const codes = await large.createCodes(RESTORES + 1)
    await small.createCodes(Math.round((SMALL * codes.length) / LARGE))
    log(`M-34: idling for ${SETTLING / MINUTE} minutes, and then measuring for ${minutes} …`)
    await sleep(SETTLING)
    const idle = (project: Project): Promise<Rates> => project.measure(() => sleep(minutes * MINUTE))
    const [few, many] = await Promise.all([idle(small), idle(large)])
    log(`M-34: measuring for ${minutes} minutes with the small project off …`)
    await small.stopServer()
    const alone = await idle(small)
    for (const { lines, counted } of [few, many, alone])
      log(
        `  MB a day, and as counted: ${lines.map((line, i) => `${line.toFixed(1)} (${counted[i]?.toFixed(1)})`).join(', ')}`,
      )
    log('M-34: restoring …')
    let restored = 0
    for (const [i, code] of codes.slice(0, RESTORES).entries())
      restored += Number(await large.restore(i, code))
    await large.stopServer()
    const withoutServer = Number(await large.restore(RESTORES, codes[RESTORES] as string))
    return rate({ few, many, working, alone }, restored, withoutServer)
  } finally {
    await Promise.all([small.remove(), large.remove()])
  }
}

function rate(
  { few, many, working, alone }: Record<'few' | 'many' | 'working' | 'alone', Rates>,
  restored: number,
  withoutServer: number,
): BenchmarkReport {
  const errors = (lines: readonly number[], counted: readonly number[]): number[] =>
    lines.map((line, i) => 100 * Math.abs((counted[i] as number) / line - 1))
  const shared = { id: 'M-34', better: 'lower', references: [] } as const
  const column = ({ lines, counted }: Rates): string[] =>
    [median(lines), Math.max(...lines), median(counted)].map((value) => `${value.toFixed(1)} MB`)
  const titles = ['on the median line', 'on the busiest line', "Askee's own count, median"]
  return {
    results: [
      {
        ...shared,
        what: `traffic of an idle volunteer in a project of ${LARGE}, median`,
        value: median(many.lines),
        unit: 'MB a day',
        least: 100,
        aim: 30,
        control: { what: 'during a job', value: median(working.lines) },
        isInUserTable: true,
      },
      {
        ...shared,
        what: 'traffic of an idle volunteer whose project is off, busiest line',
        value: Math.max(...alone.lines),
        unit: 'MB a day',
        least: 30,
        aim: 10,
        control: { what: 'during a job', value: median(working.lines) },
      },
      {
        ...shared,
        what: `idle traffic in a project of ${LARGE} ÷ that in a project of ${SMALL}`,
        value: median(many.lines) / median(few.lines),
        unit: '×',
        least: 1.25,
        aim: 1,
        control: { what: 'during a job', value: median(working.lines) / median(few.lines) },
      },
      {
        ...shared,
        what: "error of Askee's own count of idle traffic, worst volunteer",
        value: Math.max(...errors(many.lines, many.counted)),
        unit: '%',
        least: 25,
        aim: 10,
        control: {
          what: "a job's line against the idle count",
          value: median(errors(working.lines, many.counted)),
        },
      },
      {
        ...shared,
        what: `restores of ${RESTORES} that find the core and the lasting fragment`,
        value: (100 * restored) / RESTORES,
        unit: '%',
        least: 100,
        aim: 100,
        better: 'higher',
        control: { what: 'with the server off', value: 100 * withoutServer },
      },
    ],
    userTable: [
      ['traffic in a day', `${SMALL} volunteers`, `${LARGE} volunteers`],
      ...titles.map((title, i) => [title, column(few)[i] as string, column(many)[i] as string]),
    ],
  }
}
