/** The lab's job. It gets a few more tasks before each step, so that every step meets work in progress. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { CampaignOverviewView } from '@askee/client'
import { digestOf, type Random } from '@askee/core'
import { DAY } from '@askee/core/units'
import { PURPOSE, type World } from './world.ts'

const NAME = 'story'
const TASKS_A_BATCH = 2
/** Such an input is stored as a block, and takes a noticeable time at the volunteers' rate. */
const INPUT_BYTES = 48_000

interface Batch {
  readonly id: string
  readonly digests: readonly string[]
  /** The nodes that have had no right to work since the batch was submitted. */
  barred: readonly string[]
}

export class Job {
  readonly batches: Batch[] = []
  readonly #world: World
  readonly #echo: Uint8Array
  readonly #random: Random

  constructor(world: World, echo: Uint8Array, random: Random) {
    this.#world = world
    this.#echo = echo
    this.#random = random
  }

  get id(): string | undefined {
    return this.batches[0]?.id
  }

  async addBatch(barred: readonly string[]): Promise<string> {
    const client = this.#world.client('lab')
    const inputs = Array.from({ length: TASKS_A_BATCH }, () => this.#random.bytes(INPUT_BYTES))
    const { id } = await client.submit({
      purpose: PURPOSE,
      kind: 'scientific-compute',
      module: await client.putBlock(this.#echo),
      inputs: await Promise.all(inputs.map((input) => client.putBlock(input))),
      resources: { fuel: '10000000', memoryBytes: 65_536, outputBytes: INPUT_BYTES, wallTimeMs: 600_000 },
      // The defaults of `askee run`.
      f: 1,
      assurance: 'audited',
      deadlineMs: DAY,
      minReputation: 0,
      job: this.id === undefined ? { name: NAME, format: 'task' } : { id: this.id, format: 'task' },
      taskNames: inputs.map((_, i) => `task ${this.batches.length}.${i}`),
    })
    this.batches.push({ id, digests: inputs.map((input) => digestOf(input)), barred })
    return id
  }

  read(isWanted: (batch: Batch) => boolean = () => true): Promise<(Batch & CampaignOverviewView)[]> {
    const client = this.#world.client('lab')
    const batches = this.batches.filter(isWanted)
    return Promise.all(batches.map(async (batch) => ({ ...batch, ...(await client.overview(batch.id)) })))
  }

  async isFinished(): Promise<boolean> {
    return (await this.#world.client('lab').campaigns()).every(({ state }) => state !== 'running')
  }

  /** Checks the finished job's answers, saves its record and verifies that. */
  async verify(): Promise<void> {
    const world = this.#world
    for (const { tasks, digests } of await this.read())
      assert.deepEqual(
        tasks.map(({ result }) => result?.output),
        digests,
      )
    const file = join(world.dataOf('friend'), 'story.crate.zip')
    await world.askee('record', NAME, '--output', file, '--data', world.dataOf('lab'))
    await world.askee('verify', file, '--all')
  }
}
