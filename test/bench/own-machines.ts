import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import type { ExecutionOutcome, Executor } from '@askee/sandbox'
import { withOutcome } from '../../apps/cli/src/simulate/faults/executor.ts'
import { askee } from '../fixtures/askee.ts'
import { writeJobProgram } from '../fixtures/job-program.ts'
import { AgentMeshFixture, type InProcessAgent, waitForCondition } from '../fixtures/mesh.ts'
import type { BenchmarkReport, ProgressLogger } from './measure.ts'

const TASKS = benchmarkSize(500, 4)
const CONTROL_TASKS = benchmarkSize(100, 4)
const MACHINES = 3
const CORRUPTION_INTERVAL = 10
/** The audits of one job miss the faulty machine about one time in fifteen. */
const MAX_JOBS = benchmarkSize(4, 1)
/** Every task prints this word and its number. */
const WORD = 'value'

interface JobOutcome {
  /** Computations for each result, by the machines and the referee. */
  readonly cost: number
  /** Results that the faulty machine corrupted, and wrong results in the output folder. */
  readonly corrupted: number
  readonly wrong: number
  readonly isFound: boolean
}

/** M-28: `askee run` with its default options, on whole agents that joined with an invitation for own machines. */
export async function measureOwnMachines(log: ProgressLogger): Promise<BenchmarkReport> {
  const lab = new Lab(log)
  try {
    await lab.start()
    const healthy = await lab.run(TASKS)
    if (healthy.wrong > 0) throw new Error(`healthy machines left ${healthy.wrong} wrong results`)
    await lab.setOwn(false)
    const replicated = await lab.run(CONTROL_TASKS)
    await lab.setOwn(true)
    lab.isFaulty = true
    const unaudited = await lab.run(CONTROL_TASKS, '--f', '0', '--no-referee')
    let [faulty, jobs] = [await lab.run(TASKS), 1]
    for (; !faulty.isFound && jobs < MAX_JOBS; jobs++) faulty = await lab.run(TASKS)
    const common = { id: 'M-28', unit: '', better: 'lower', references: [] } as const
    const results = [
      {
        ...common,
        what: `computations for each result of a first job on ${MACHINES} own computers (${TASKS} tasks)`,
        value: healthy.cost,
        least: 1.1,
        aim: 1.03,
        control: { what: 'the same machines as ordinary volunteers', value: replicated.cost },
        isInUserTable: true,
      },
      {
        ...common,
        what: `wrong results left by a computer that corrupts one in ${CORRUPTION_INTERVAL} (job ${jobs}: ${faulty.corrupted} corrupted)`,
        value: faulty.wrong,
        least: 0,
        aim: 0,
        control: { what: 'without audits', value: unaudited.wrong },
      },
    ]
    const userTable = [
      ['own computers', 'computations for each result'],
      ['all are healthy', healthy.cost.toFixed(2)],
      [`one corrupts a result in ${CORRUPTION_INTERVAL}`, faulty.cost.toFixed(2)],
    ]
    return { results, userTable }
  } finally {
    await lab.mesh.stop()
  }
}

/** A researcher and machines whose executors count their tasks. */
class Lab {
  readonly mesh = new AgentMeshFixture()
  /** Whether the first machine corrupts results. */
  isFaulty = false
  readonly #log: ProgressLogger
  readonly #program = join(this.mesh.directory, 'print.wasm')
  readonly #machines: InProcessAgent[] = []
  #researcher!: InProcessAgent
  #counts = { started: 0, answered: 0, corrupted: 0 }
  #jobs = 0

  constructor(log: ProgressLogger) {
    this.#log = log
  }

  async start(): Promise<void> {
    await writeJobProgram(this.#program)
    this.#researcher = await this.mesh.host('researcher')
    const { client } = this.#researcher
    const terms = { purpose: 'benchmark', kinds: ['scientific-compute' as const], private: { own: true } }
    const { link } = await client.createInvitation(terms)
    for (let i = 0; i < MACHINES; i++) {
      const executor = (real: Executor): Executor => this.#instrument(real, i === 0)
      const machine = await this.mesh.host(`machine-${i}`, [], { signals: 'none', slots: 1 }, { executor })
      const { id } = await machine.client.join(link)
      await machine.client.agree(id, (await machine.client.review(id, {})).textDigest)
      this.#machines.push(machine)
    }
    const haveJoined = async () => (await client.invitations())[0]?.private?.machines === MACHINES
    await waitForCondition('all machines have joined', haveJoined)
  }

  async setOwn(own: boolean): Promise<void> {
    for (const { node } of this.#machines) await this.#researcher.client.changeVolunteer(node, { own })
  }

  async run(tasks: number, ...options: readonly string[]): Promise<JobOutcome> {
    this.#counts = { started: 0, answered: 0, corrupted: 0 }
    const { directory } = this.mesh
    const folder = join(directory, `results-${++this.#jobs}`)
    const { code, stderr } = await askee([
      ...['run', this.#program, '--data', join(directory, 'researcher'), '--output-dir', folder],
      ...['--sweep', `n=1..${tasks}`, ...options, '--', `${WORD}{n}`],
    ])
    if (code !== 0) throw new Error(`askee run exited with ${code}: ${stderr}`)
    const outputs = new Set(
      readdirSync(folder)
        .filter((name) => name.endsWith('.out'))
        .map((name) => readFileSync(join(folder, name), 'utf8')),
    )
    const wrong = Array.from({ length: tasks }, (_, i) => `${WORD}${i + 1}`).filter(
      (one) => !outputs.has(one),
    )
    const { client } = this.#researcher
    const [latest] = (await client.campaigns()).toSorted((a, b) => b.submitted - a.submitted)
    const { confidence } = await client.campaign(latest?.id ?? '')
    const { started, corrupted } = this.#counts
    const cost = (started + (confidence?.refereed ?? 0)) / tasks
    this.#log(
      `M-28: ${cost} computations a result, ${corrupted} corrupted. ${confidence?.summary ?? 'No audits.'}`,
    )
    return { cost, corrupted, wrong: wrong.length, isFound: (confidence?.lies ?? 0) > 0 }
  }

  #instrument(executor: Executor, canFail: boolean): Executor {
    return {
      start: (signal) => executor.start(signal),
      stop: () => executor.stop(),
      describe: () => executor.describe(),
      execute: async (request) => {
        this.#counts.started++
        const execution = await executor.execute(request)
        return canFail && this.isFaulty
          ? withOutcome(execution, (outcome) => this.#corrupt(outcome))
          : execution
      },
    }
  }

  /** Flips one bit of the printed text, as faulty memory would. */
  #corrupt(outcome: ExecutionOutcome): ExecutionOutcome {
    if (outcome.kind !== 'completed' || ++this.#counts.answered % CORRUPTION_INTERVAL !== 0) return outcome
    const output = Buffer.from(outcome.result.output)
    const at = output.indexOf(WORD)
    output.writeUInt8(output.readUInt8(at) ^ 1, at)
    this.#counts.corrupted++
    return { ...outcome, result: { ...outcome.result, output } }
  }
}
