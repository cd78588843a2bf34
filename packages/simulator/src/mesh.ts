import type { Milliseconds } from '@askee/core'
import { Chance } from './chance.ts'
import { Circle } from './circle.ts'
import type { FaultKind } from './faults.ts'
import { EventLog } from './log.ts'
import type { LongTasksInit } from './long-tasks.ts'
import { Network } from './network.ts'
import { spread } from './rumour.ts'
import { Watch } from './watch.ts'

export interface MeshInit {
  /** Volunteers; there is one requester more for each `CIRCLE` of them. */
  readonly nodes: number
  /** Of them, those that misbehave, and how. */
  readonly faulty: number
  readonly faults: readonly FaultKind[]
  readonly f: number
  readonly assurance: 'strict' | 'adaptive'
  readonly seed: number
  /** Virtual time until everything heals. */
  readonly span: Milliseconds
  /** Default: tasks take about two minutes. */
  readonly longTasks?: LongTasksInit
}

/** Volunteers that agreed to help the same requester. */
const CIRCLE = 20
/** One requester in so many keeps a journal, and is killed now and then. */
const KILLED_ONE_IN = 8
const SEEDS = 2 ** 32
/** A campaign has a task for each volunteer and so much time of the run, so that several end; and no more than are done in an hour or two. */
const CAMPAIGN: Milliseconds = 1_200_000
const MOST_TASKS = 10

/** All nodes of a simulation, and what lies between them. */
export class VirtualMesh {
  readonly watch: Watch
  readonly log = new EventLog()
  readonly circles: readonly Circle[]
  readonly #network: Network
  readonly #chance: Chance

  constructor({ nodes, faulty, faults, f, assurance, seed, span: heals, longTasks }: MeshInit) {
    const chance = new Chance(seed)
    this.watch = new Watch(f, assurance, 0.75 * heals)
    this.#chance = chance
    this.#network = new Network(chance, heals)
    const surroundings = { watch: this.watch, log: this.log, network: this.#network, longTasks }
    const isFaulty = drawn(faulty, nodes, chance)
    let given = 0
    const conducts = Array.from(isFaulty, (is) =>
      is === 1 ? (faults[given++ % faults.length] ?? null) : null,
    )
    const tasksEach = longTasks ? 1 : Math.min(MOST_TASKS, Math.ceil(heals / CAMPAIGN))
    const revolt = heals * (0.4 + 0.2 * chance.unit())
    this.circles = Array.from({ length: Math.ceil(nodes / CIRCLE) }, (_, i) => {
      const journal = i % KILLED_ONE_IN === 0 ? 'kept' : 'none'
      return new Circle(surroundings, {
        first: i * (CIRCLE + 1),
        faults: conducts.slice(i * CIRCLE, (i + 1) * CIRCLE),
        seed: chance.below(SEEDS),
        ...{ f, assurance, tasksEach, journal, heals, revolt },
      })
    })
  }

  /** How long a revocation takes from one node to all that are on, if it is gossiped now. */
  spread(now: Milliseconds): Milliseconds {
    const present = this.circles.flatMap(({ volunteers }) => volunteers.filter(({ isOn }) => isOn))
    const regions = Uint8Array.from(present, ({ region }) => region)
    return regions.length === 0 ? 0 : spread(regions, this.#network, this.#chance, now)
  }
}

/** Which of `total` are among the `count` that chance names. */
function drawn(count: number, total: number, chance: Chance): Uint8Array {
  const isDrawn = new Uint8Array(total).fill(1, 0, count)
  for (let i = total - 1; i > 0; i--) {
    const j = chance.below(i + 1)
    const held = isDrawn[i] as number
    isDrawn[i] = isDrawn[j] as number
    isDrawn[j] = held
  }
  return isDrawn
}
