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
  'sandbox',
  'idle',
  'revocation',
  'fragments',
  'standing',
  'impostor',
] as const

const designStep = z.object({
  name: z.enum(DESIGN_STEPS),
  passed: z.boolean(),
  /** What the step saw, or why it failed, in English. */
  observed: z.string(),
  seconds: z.number(),
})
export type DesignStepView = z.output<typeof designStep>

/** A machine of the design scenario. An impostor has the `label` and `node` of its victim. */
const simulatedNode = z.object({
  role: z.enum(['project', 'volunteer', 'replacement', 'impostor']),
  label: z.string(),
  node: z.string(),
  state: z.enum(['unused', 'idle', 'working', 'in-use', 'frozen', 'dead']),
  peers: z.array(z.string()),
  /** The node's zone at each project that has a record of it, by the project's label. */
  zones: z.array(z.object({ project: z.string(), zone: trustListSchema.element.shape.zone })),
  /** Whether it was given the core fragment that the scenario follows. */
  holdsFragment: z.boolean(),
})
export type SimulatedNodeView = z.output<typeof simulatedNode>

/** An event of a simulation. `report` is the last one. */
export const simulationEventSchema = z.discriminatedUnion('type', [
  /** Lists all participating nodes. This event is sent again when more nodes join. */
  z.object({ type: z.literal('workers'), nodes: z.array(z.string()) }),
  z.object({ type: z.literal('campaign'), campaign: z.string(), workload: z.string(), tasks: z.number() }),
  z.object({
    type: z.enum(['assigned', 'committed', 'accused', 'lease-lost']),
    campaign: z.string(),
    task: z.string(),
    node: z.string(),
  }),
  z.object({ type: z.enum(['accepted', 'undecidable']), campaign: z.string(), task: z.string() }),
  /** Only the design scenario sends `step` and `mesh`. */
  z.object({ type: z.literal('step'), step: designStep }),
  z.object({ type: z.literal('mesh'), nodes: z.array(simulatedNode) }),
  z.object({
    type: z.literal('report'),
    report: z.looseObject({
      accused: z.array(z.string()),
      honestAccused: z.number(),
      workloads: z.array(workloadVerdict),
    }),
  }),
  /** The simulation ended without a report. `text` is the last line of its error output. */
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
    response: 'events',
    client: (send) =>
      async function* (signal?: AbortSignal): AsyncGenerator<SimulationEventView> {
        yield* readEvents(await send({ signal }))
      },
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
