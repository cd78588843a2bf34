import { z } from 'zod'
import { post } from '../route.ts'
import { readServerSentEvents } from '../transport.ts'
import { trustListSchema } from './trust.ts'

/** Maximum nodes in a simulation started from the dashboard; each is a 100 MB process. The command line allows more. */
export const MAX_SIMULATED_NODES = 16

/** A name that cannot start with a hyphen, so that it is never mistaken for a command-line option. */
const name = z.string().regex(/^[a-z][a-z0-9-]{0,39}$/)

export const simulationRequestSchema = z
  .strictObject({
    nodes: z.number().int().min(3).max(MAX_SIMULATED_NODES),
    /** The number of nodes that misbehave. */
    faulty: z.number().int().min(0).max(5),
    faults: z.array(name).max(16).default([]),
    /** Names of workloads. An empty list selects all. */
    workloads: z.array(name).max(16).default([]),
  })
  .refine(({ nodes, faulty }) => nodes >= 2 * Math.max(1, faulty) + 1, 'too few computers for so many liars')
export type SimulationRequest = z.input<typeof simulationRequestSchema>

const workloadVerdict = z.object({
  name: z.string(),
  tasks: z.number(),
  accepted: z.number(),
  wrongAccepted: z.number(),
  undecided: z.number(),
  expected: z.string().nullable(),
  actual: z.string().nullable(),
})

/** The steps of the design scenario, in order. */
export const DESIGN_STEPS = [
  'consent',
  'voting',
  'gossip',
  'reputation',
  'sandbox',
  'idle',
  'revocation',
  'fragments',
  'sentinel',
  'fleet',
  'standing',
  'recovery',
  'audit',
  'impostor',
] as const

/** How many of the first steps show the core design. The others are listed under "More". */
export const CORE_STEP_COUNT: number = DESIGN_STEPS.indexOf('fragments') + 1

const designStep = z.object({
  name: z.enum(DESIGN_STEPS),
  /** Whether no check failed. */
  passed: z.boolean(),
  /** What could not be checked on this computer, and why, in English. Such a step must not be shown as passed. */
  unchecked: z.string().optional(),
  /** What the step saw, or why it failed, in English. */
  observed: z.string(),
  /** The names and figures in `observed`, for translations. */
  facts: z.record(z.string(), z.union([z.string(), z.number()])).default({}),
  seconds: z.number(),
})
export type DesignStepView = z.output<typeof designStep>

const zone = trustListSchema.element.shape.zone

/** A machine of the design scenario. An impostor has the `label` and `node` of its victim. */
const simulatedNode = z.object({
  role: z.enum(['project', 'volunteer', 'replacement', 'impostor']),
  label: z.string(),
  node: z.string(),
  state: z.enum(['unused', 'idle', 'working', 'in-use', 'frozen', 'paranoid', 'dead']),
  isLying: z.boolean().default(false),
  peers: z.array(z.string()),
  /** The node's zone at each project that has a record of it, by the project's label. */
  zones: z.array(z.object({ project: z.string(), zone, reputation: z.number().default(0) })),
  /** Whether it was given the core fragment that the scenario follows. */
  holdsFragment: z.boolean(),
})
export type SimulatedNodeView = z.output<typeof simulatedNode>

/** Something to do to a mesh that stays. `volunteer` is a label. `keyboard` begins or ends the use of its keyboard. */
export const simulationActionSchema = z.union([
  z.strictObject({ action: z.enum(['add', 'run']) }),
  z.strictObject({
    action: z.enum(['lie', 'keyboard', 'kill', 'revoke']),
    volunteer: z.string().regex(/^\d{1,4}$/),
  }),
])
export type SimulationAction = z.output<typeof simulationActionSchema>

/** An event of a simulation. `report` is the last one, unless the mesh stays. */
export const simulationEventSchema = z.discriminatedUnion('type', [
  /** Lists all participating nodes. This event is sent again when more nodes join. */
  z.object({ type: z.literal('workers'), nodes: z.array(z.string()) }),
  z.object({ type: z.literal('campaign'), campaign: z.string(), workload: z.string(), tasks: z.number() }),
  z.object({
    type: z.enum(['assigned', 'committed', 'accused', 'lease-lost']),
    campaign: z.string(),
    task: z.string(),
    node: z.string(),
    /** Set if the project accuses the node because it ran the task itself and got another result. */
    refereed: z.boolean().optional(),
  }),
  z.object({ type: z.enum(['accepted', 'undecidable']), campaign: z.string(), task: z.string() }),
  /** Only the design scenario sends the events from here to `ready`. */
  z.object({ type: z.literal('step'), step: designStep }),
  z.object({
    type: z.literal('mesh'),
    nodes: z.array(simulatedNode),
    /** The fragment that the scenario follows: its DHT key in hexadecimal, and its owner's node. */
    fragment: z.object({ key: z.string(), owner: z.string() }).optional(),
  }),
  z.object({
    type: z.literal('revealed'),
    campaign: z.string(),
    task: z.string(),
    node: z.string(),
    answer: z.string(),
  }),
  /** A message that was delivered. For a `notice` or a `report`, which are gossiped, `from` is the author. */
  z.object({
    type: z.literal('message'),
    kind: z.enum(['notice', 'report', 'fragment', 'lookup', 'found']),
    from: z.string(),
    to: z.string(),
  }),
  /** A project has excluded a node. `cause` is that of the node's trust history. */
  z.object({ type: z.literal('excluded'), project: z.string(), node: z.string(), cause: z.string() }),
  /** The mesh stays, and accepts actions from now on. */
  z.object({ type: z.literal('ready') }),
  z.object({
    type: z.literal('report'),
    report: z.looseObject({
      accused: z.array(z.string()),
      honestAccused: z.number(),
      workloads: z.array(workloadVerdict),
    }),
  }),
  /** An action failed, or the simulation ended early. `text` is the last line of its error output. */
  z.object({ type: z.literal('failed'), text: z.string() }),
])
export type SimulationEventView = z.output<typeof simulationEventSchema>

/** Routes for a local simulation: real agents on this machine, some of which cheat. */
export const simulationRoutes = {
  /** Runs until the simulation ends or the signal aborts. The last event is the report. */
  simulate: post('/v1/simulations', {
    summary: 'Runs a local simulation while the request lasts',
    body: simulationRequestSchema,
    response: 'events',
    client: (send) =>
      async function* (
        request: SimulationRequest,
        signal?: AbortSignal,
      ): AsyncGenerator<SimulationEventView> {
        yield* readEvents(await send({ body: request, signal }))
      },
  }),
  simulateDesign: post('/v1/simulations/design', {
    summary: 'Shows and checks each mechanism of the design while the request lasts',
    /** With `keep`, the mesh stays after the report. */
    body: z.strictObject({ keep: z.boolean().default(false) }),
    isBodyOptional: true,
    response: 'events',
    client: (send) =>
      async function* (
        signal?: AbortSignal,
        body: { keep?: boolean } = {},
      ): AsyncGenerator<SimulationEventView> {
        yield* readEvents(await send({ body, signal }))
      },
  }),
  /** What follows appears in the simulation's events. @throws AskeeError `control/no-simulation` */
  actOnSimulation: post('/v1/simulations/actions', {
    summary: 'Disturbs the simulated mesh that was kept running',
    body: simulationActionSchema,
  }),
}

async function* readEvents(answer: {
  parts(): AsyncIterable<Uint8Array>
}): AsyncGenerator<SimulationEventView> {
  for await (const data of readServerSentEvents(answer.parts())) {
    // Skips event types that this version does not know.
    const event = simulationEventSchema.safeParse(JSON.parse(data))
    if (event.success) yield event.data
  }
}
