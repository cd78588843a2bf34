import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { buffer } from 'node:stream/consumers'
import {
  type CampaignSubmission,
  type ConfidenceView,
  campaignOverviewSchema,
  controlAddress,
  createControlClient,
  ROUTES,
  statusSchema,
} from '@askee/client'
import { type ConsentLimitValues, INVITATION_LIMITS } from '@askee/consent/terms'
import { concat, digestOf, parse, utf8 } from '@askee/core'
import { planRun, Runs } from '@askee/jobs'
import { z } from 'zod'

/** Encodes one record of a WASI program's output, such as a piece of standard output or the exit code. */
export function encodeOutputRecord(kind: number, content: Uint8Array): Uint8Array {
  return concat(Uint8Array.of(kind), new Uint8Array(Uint32Array.of(content.byteLength).buffer), content)
}

/** The output of a WASI program that prints `text` and exits. */
export function encodeProgramOutput(text: string, exitCode = 0): Uint8Array {
  return concat(
    encodeOutputRecord(1, utf8(text)),
    encodeOutputRecord(0, new Uint8Array(Int32Array.of(exitCode).buffer)),
  )
}

const NO_VOLUNTEERS = { ready: 0, engines: {}, gone: 0, accused: 0, ending: 0, disreputable: 0 }

/** The emptiest value that a schema accepts. */
function emptyValue(schema: z.ZodType): unknown {
  if (schema instanceof z.ZodEnum) return schema.options[0]
  if (schema instanceof z.ZodObject)
    return Object.fromEntries(Object.entries(schema.shape).map(([key, field]) => [key, emptyValue(field)]))
  return [undefined, null, 0, '', false, [], {}].find((value) => schema.safeParse(value).success)
}

interface CampaignKeys {
  readonly id: string
  readonly state: string
  readonly idempotencyKey: string | undefined
}

/** A mock agent that serves the campaign routes on a socket. It computes nothing: `answer` gives each task's result. */
export class MockAgent {
  readonly requests: CampaignSubmission[] = []
  /** How often a client has listed all campaigns. */
  fullListings = 0
  node = 'first'
  admission = 'anyone'
  /** How many volunteers the project has had. */
  volunteers = 0
  /** How many of them are trusted, and how many are the researcher's own. */
  trusted = 0
  own = 0
  invited: Partial<ConsentLimitValues> | null = {}
  version = '0.7.0'
  /** Each campaign's report, apart from its number of results. */
  confidence: ConfidenceView | undefined
  /** Called for each submission, with a function that creates its campaign. Returning `cut` drops the connection. */
  onSubmit: (create: () => void) => 'cut' | undefined | Promise<'cut' | undefined> = () => undefined
  /** Called for each request. Returning true drops its connection. */
  shouldCut = (): boolean => false
  /** The campaign that is listed as cancelled. */
  cancelledIndex = -1
  onCancel = (): void => {}
  /** While set, new campaigns stay running, and reading their results fails as if the command were interrupted. */
  isStalled = false
  /** Returns a task's result. By default the output equals the standard input. */
  answer: (stdin: string) => { output: Uint8Array; trap?: string } = (stdin) => ({
    output: encodeProgramOutput(stdin),
  })
  /** Extra lines that are appended to every campaign's result stream, such as corrections. */
  later: object[] = []
  /** The tasks of each campaign whose results are in doubt. While there are any, the campaigns run. */
  reopened: number[] = []
  /** How the results were verified. */
  verification: { tolerates: number; own?: true } = { tolerates: 0 }
  uploadBytesPerSecond = 0
  #socket = ''
  readonly #blocks = new Map<string, Buffer>()
  /** By the indexes of the campaign and the task. */
  readonly #rejections = new Map<string, { reason: string }[] | undefined>()
  readonly #stalled = new Set<number>()
  readonly #server = createServer((request, response) => {
    this.#handle(request).then(
      (body) => response.end(typeof body === 'string' ? body : JSON.stringify(body)),
      ({ message: detail, code = 'test/refused', details }: Error & { code?: string; details?: object }) => {
        response.statusCode = 400
        response.end(
          JSON.stringify({ type: 'about:blank', title: '', status: 400, code, detail, ...details }),
        )
      },
    )
  })

  async listen(socket: string): Promise<void> {
    this.#socket = socket
    await once(this.#server.listen(controlAddress(socket)), 'listening')
  }

  /** Drops the connection of the next submission, after its campaign is created. */
  loseNextResponse(): void {
    this.onSubmit = (create) => {
      create()
      this.onSubmit = () => undefined
      return 'cut'
    }
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }

  async #handle(request: IncomingMessage): Promise<unknown> {
    const body = await buffer(request)
    if (this.shouldCut()) return void request.socket.destroy()
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://agent')
    const [, , route, id, action] = pathname.split('/')
    if (route === 'status') return this.#status()
    if (route === 'runs') return this.#run(id, body)
    if (route === 'blocks' && request.method === 'GET')
      return { bytes: this.#blocks.get(id ?? '')?.byteLength ?? null }
    if (route === 'blocks' || route === 'inputs') {
      this.#blocks.set(digestOf(body), body)
      return { digest: digestOf(body) }
    }
    if (route === 'shared') return { digest: digestOf(body), bytes: body.byteLength }
    if (route === 'programs') return { module: digestOf(body), kind: 'program', warnings: [] }
    if (route === 'admission') return { mode: this.admission, fleet: null }
    if (route === 'volunteers') return this.#volunteers()
    if (route === 'trust-summary')
      return { zones: { trusted: this.trusted, monitored: 0, quarantined: 0, isolated: 0 }, nodes: [] }
    if (route === 'alarms' || route === 'expiries') return []
    if (route === 'volunteer-warnings') return { total: 0, warnings: [] }
    if (route === 'invitations') return this.#invitations()
    if (action === 'cancel') return this.#cancel(Number(id?.[0]))
    if (action === 'schedule') return this.#schedule(Number(id?.[0]), JSON.parse(body.toString()))
    if (action === 'annotate') return this.#annotate(Number(id?.[0]), JSON.parse(body.toString()))
    if (action === 'names') return { names: this.requests[Number(id?.[0])]?.taskNames }
    if (action === 'overview') return this.#overview(Number(id?.[0]))
    if (request.method === 'POST') return this.#submit(JSON.parse(body.toString()), request)
    return id === undefined ? this.#list(searchParams) : this.#results(Number(id[0]))
  }

  #list(query: URLSearchParams): unknown[] {
    const all = this.requests.map((_, i) => this.#summary(i))
    if (query.size === 0) this.fullListings++
    if (query.size === 0) return all
    const names = query.get('jobsOf')?.split(',')
    return all.filter(({ id, state, idempotencyKey = id }) =>
      names ? names.includes(id) || names.includes(idempotencyKey) : state === 'running',
    )
  }

  #volunteers(): unknown {
    const page = ROUTES.volunteers.response as z.ZodObject<{ volunteers: z.ZodArray<z.ZodType> }>
    const own = { ...(emptyValue(page.shape.volunteers.element) as object), own: true }
    return {
      ...(emptyValue(page) as object),
      matches: this.volunteers,
      volunteers: Array(this.own).fill(own),
    }
  }

  #overview(index: number): unknown {
    const tasks = (this.requests[index]?.inputs ?? []).map((_, task) => ({
      ...(emptyValue(campaignOverviewSchema.shape.tasks.element) as object),
      index: task,
      rejections: this.#rejections.get(`${index}/${task}`),
      result: this.reopened.includes(task) ? null : { output: '0'.repeat(64), trap: null, fuel: '1' },
    }))
    const confidence = this.confidence && { ...this.confidence, results: tasks.length }
    return { ...(emptyValue(campaignOverviewSchema) as object), tasks, ...(confidence && { confidence }) }
  }

  #annotate(
    index: number,
    {
      job,
      rejections = [],
    }: Partial<CampaignSubmission> & { rejections?: { task: number; reason: string | null }[] },
  ): string {
    const request = this.requests[index]
    if (request && job?.unchecked === null) request.job = { ...request.job, unchecked: null }
    if (request && job?.difference !== undefined) request.job = { ...request.job, difference: job.difference }
    for (const { task, reason } of rejections)
      this.#rejections.set(`${index}/${task}`, reason === null ? undefined : [{ reason }])
    return ''
  }

  #schedule(index: number, change: object): unknown {
    Object.assign(this.requests[index] ?? {}, change)
    return this.#summary(index)
  }

  #cancel(index: number): unknown {
    this.onCancel()
    this.#stalled.delete(index)
    return emptyValue(campaignOverviewSchema)
  }

  #status(): unknown {
    return {
      ...(emptyValue(statusSchema) as object),
      node: this.node,
      version: this.version,
      uploadBytesPerSecond: this.uploadBytesPerSecond,
      storage: { bytes: 0, maxBytes: 2 ** 30 },
    }
  }

  /** Serves the real engine, with an index in which it finds no earlier calls. */
  async #run(route: string | undefined, body: Buffer): Promise<unknown> {
    const client = createControlClient(this.#socket)
    const read = <T>(schema?: z.ZodType<T>): T => parse(JSON.parse(body.toString()), schema as z.ZodType<T>)
    const recent = this.version === '0.6.0' ? {} : { peers: 0, notes: [] }
    if (route === 'plan') return { ...(await planRun(client, read(ROUTES.planRun.body))), ...recent }
    const calls = { find: () => [], describe: () => undefined, lastSequence: () => 0 }
    const runs = new Runs(client, { calls }, async (digest) => this.#blocks.get(digest) as Buffer)
    return route === 'join' ? runs.join(read(ROUTES.joinRun.body)) : runs.submit(read(ROUTES.submitRun.body))
  }

  #invitations(): unknown[] {
    const limits = { ...INVITATION_LIMITS, ...this.invited }
    const links = {
      link: '',
      code: '',
      reach: 'machine',
      name: null,
      domain: null,
      expires: 1,
      created: 0,
      route: 'direct',
    }
    return this.invited === null
      ? []
      : [{ id: 'aa', purpose: 'tests', kinds: ['data-processing'], limits, ...links }]
  }

  async #submit(request: CampaignSubmission, { socket }: IncomingMessage): Promise<unknown> {
    if ((await this.onSubmit(() => void this.#create(request))) === 'cut') return void socket.destroy()
    return { id: String(this.#create(request)).repeat(64) }
  }

  #create(request: CampaignSubmission): number {
    const key = request.idempotencyKey
    const earlier = this.requests.findIndex((one) => key !== undefined && one.idempotencyKey === key)
    if (earlier >= 0) return earlier
    if (this.isStalled) this.#stalled.add(this.requests.length)
    return this.requests.push(request) - 1
  }

  #summary(index: number): CampaignKeys & Record<string, unknown> {
    const isRunning = this.#stalled.has(index) || this.reopened.length > 0
    const state = index === this.cancelledIndex ? 'cancelled' : isRunning ? 'running' : 'finished'
    const { inputs, idempotencyKey, admission, job } = this.requests[index] as CampaignSubmission
    const counts = { submitted: 0, tasks: inputs.length, accepted: 0, undecided: 0 }
    return {
      id: String(index).repeat(64),
      purpose: 'tests',
      state,
      cancelled: null,
      volunteers: NO_VOLUNTEERS,
      idempotencyKey,
      admission,
      job: {
        format: job?.format,
        outputDir: job?.outputDir,
        unsent: job?.unsent,
        unchecked: job?.unchecked,
        difference: job?.difference,
      },
      ...counts,
      outcomes: { tasks: inputs.length, succeeded: 0, failed: 0, outputs: 0 },
    }
  }

  #results(campaign: number): string {
    if (this.isStalled) throw new Error('interrupted')
    const lines = (this.requests[campaign]?.inputs ?? []).map((input, index) => {
      const bytes =
        typeof input === 'string' ? (this.#blocks.get(input) as Buffer) : Buffer.from(input.base64, 'base64')
      const start = bytes.readUInt32LE(36)
      const { output, trap = null } = this.answer(
        bytes.toString('utf8', start, start + bytes.readUInt32LE(40)),
      )
      return {
        type: 'accepted',
        index,
        trap,
        cpuTimeMs: 1500,
        rejections: this.#rejections.get(`${campaign}/${index}`),
        ...this.verification,
        digest: digestOf(output),
        output: Buffer.from(output).toString('base64'),
      }
    })
    return [...lines, ...this.later, { type: 'over', state: 'finished' }]
      .map((line) => `${JSON.stringify(line)}\n`)
      .join('')
  }
}
