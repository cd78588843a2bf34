import type { ConsentEntry } from '@askee/consent'
import { digestOf, encode, type Mesh, type NodeId, silentLogger, toHex } from '@askee/core'
import { createMemoryMeshNetwork, seededRandom, VirtualTime } from '@askee/core/testing'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import { createIdentity } from '@askee/keys'
import { expect, it, onTestFinished } from 'vitest'
import { PROJECT_LIMITS } from '../src/content.ts'
import {
  Contributions,
  listOwnTasks,
  ProjectFollower,
  ProjectPublisher,
  ProjectReader,
} from '../src/index.ts'
import {
  PICTURE_LIMITS,
  PICTURE_PROTOCOL,
  signProfile,
  UPDATE_LIMITS,
  UPDATE_PROTOCOL,
  type UpdateResponse,
  type VolunteerReport,
} from '../src/protocol.ts'
import type { Stored } from '../src/storage.ts'
import { createNoisyPng, inspectJpeg } from './pictures.ts'

let nextTask = 0

function inMemory<T>(): Stored<T> {
  const versions: T[] = []
  return {
    read: () => structuredClone(versions.at(-1)),
    write: (value) => versions.push(structuredClone(value)),
  }
}

/** A project and one volunteer with a live consent. */
async function setUp() {
  const time = new VirtualTime()
  const random = seededRandom(1)
  const ports = { clock: time, timers: time, logger: silentLogger, random }
  const network = createMemoryMeshNetwork(ports)
  const identity = createIdentity(random)
  const project = identity.id
  const [server, client] = [project, 'volunteer' as NodeId].map((id) =>
    network.node(id, { topics: new Map() }),
  ) as [Mesh, Mesh]
  await Promise.all([server.start(), client.start()])
  const world = { isAdmitted: true, isConnected: true, isBusy: false, requests: 0, live: true, code: '' }
  const jobs = new Map<string, UpdateResponse['jobs'][number]>()
  const report: VolunteerReport = { rating: null, lastVote: null, interval: 0 }
  const reported: NodeId[] = []
  const publisher = new ProjectPublisher({
    ...ports,
    identity,
    mesh: server,
    stored: inMemory(),
    isAdmitted: () => world.isAdmitted,
    isOpenInvitation: (id) => id === 'open',
    findPublicCode: () => world.code,
    findJob: (campaign) => jobs.get(campaign) ?? null,
    reportOn: (node) => {
      reported.push(node)
      return report
    },
  })
  await publisher.start()
  const consent = (id = 'open') =>
    ({ live: world.live, manifest: { requester: project, id } }) as ConsentEntry
  const mesh: Pick<Mesh, 'request' | 'dial' | 'isConnected'> = {
    isConnected: () => world.isConnected,
    dial: async () => project,
    request: (...request) => {
      world.requests++
      return client.request(...request)
    },
  }
  const files = { totals: inMemory<never>(), cache: inMemory<never>() }
  const startVolunteer = async () => {
    const contributions = new Contributions(time, files.totals)
    const reader = new ProjectReader({ ...ports, mesh, stored: files.cache })
    const busyProjects = () => new Set(world.isBusy ? [project] : [])
    const consents = { list: () => [consent()] }
    const follower = new ProjectFollower({ ...ports, mesh, consents, reader, contributions, busyProjects })
    await follower.start()
    onTestFinished(() => follower.stop())
    const addTask = (campaign: string, task = nextTask++) =>
      follower.addTask({ requester: project, campaign, task, purpose: 'Map reefs' })
    return { follower, reader, contributions, addTask }
  }
  return {
    time,
    world,
    jobs,
    report,
    reported,
    identity,
    project,
    server,
    publisher,
    consent,
    startVolunteer,
    ...(await startVolunteer()),
  }
}

it('DSK-5 a volunteer receives the profile and the latest news, and loses news that was removed', async () => {
  const { time, project, publisher, follower, reader } = await setUp()
  await publisher.setProfile({ about: 'We map reefs.', picture: createNoisyPng(24, 16) })
  await publisher.setProfile({ website: 'https://reef.example' })
  for (let n = 0; n <= PROJECT_LIMITS.newsItems; n++) await publisher.publishNews(`News ${n}`)
  await follower.refresh()
  const { profile, news } = reader.get(project)
  expect(profile).toMatchObject({ about: 'We map reefs.', website: 'https://reef.example' })
  expect(inspectJpeg(reader.picture(String(profile?.picture)) as Uint8Array).width).toBe(24)
  expect([news.length, news[0]?.text]).toEqual([10, 'News 10'])
  publisher.removeNews(String(news[0]?.id))
  await time.advance(HOUR)
  expect(reader.get(project).news[0]?.text).toBe('News 9')
})

it('DSK-5 thanks for a job once all of its campaigns have ended, and keeps the totals after a crash', async () => {
  const { time, jobs, project, contributions, addTask, startVolunteer } = await setUp()
  const report = (state: 'running' | 'finished', done: number): void => {
    for (const campaign of ['a', 'b']) jobs.set(campaign, { id: 'a', state, tasks: 9, done })
  }
  report('running', 4)
  for (const campaign of ['a', 'b', 'b']) addTask(campaign)
  await time.advance(MINUTE)
  expect(contributions.get(project)?.jobs).toMatchObject([
    { contributed: 3, progress: { done: 4 }, ended: null },
  ])
  report('finished', 9)
  await time.advance(3 * MINUTE)
  const restarted = await startVolunteer()
  expect(restarted.contributions.get(project)).toMatchObject({
    tasks: 3,
    jobs: [{ id: 'a', contributed: 3, progress: { state: 'finished' }, ended: expect.any(Number) }],
  })
})

it('DSK-5 a working volunteer polls once an hour, and one without a live consent never', async () => {
  const { time, world, addTask } = await setUp()
  world.isBusy = true
  time.every(MINUTE, () => addTask('a'))
  await time.advance(3 * HOUR)
  expect(world.requests).toBe(3)
  world.live = false
  await time.advance(3 * HOUR)
  expect(world.requests).toBe(3)
})

it('DSK-5 before a consent, connects to a project only if the user allows it', async () => {
  const { world, publisher, follower, consent } = await setUp()
  await publisher.setProfile({ about: 'We map reefs.' })
  Object.assign(world, { live: false, isConnected: false })
  expect(await follower.profile(consent(), [], false)).toEqual({ profile: null, missing: 'not-asked' })
  expect(world.requests).toBe(0)
  expect((await follower.profile(consent(), [], true)).profile?.about).toBe('We map reefs.')
})

it('CMP-16 a peer that is not admitted gets no news or progress, and the profile only for an open invitation', async () => {
  const { world, jobs, project, server, publisher, follower, reader, contributions, consent, addTask } =
    await setUp()
  await publisher.setProfile({ about: 'We map reefs.' })
  const { picture } = await publisher.publishNews('Unpublished', createNoisyPng(8, 8))
  jobs.set('a', { id: 'a', state: 'running', tasks: 9, done: 1 })
  world.isAdmitted = false
  expect((await follower.profile(consent('withdrawn'), [], true)).profile).toBeNull()
  addTask('a')
  await follower.refresh()
  expect(reader.get(project)).toMatchObject({ profile: { about: 'We map reefs.' }, news: [] })
  expect(contributions.get(project)?.jobs[0]?.progress).toBeNull()
  const request = server.request(project, PICTURE_PROTOCOL, Buffer.from(String(picture), 'hex'))
  await expect(request).rejects.toMatchObject({ details: { code: 'project/unknown' } })
})

/** Replaces the publisher with handlers that serve these bytes. */
async function serveHostile(
  setup: Awaited<ReturnType<typeof setUp>>,
  profile: () => string,
  files: Uint8Array[],
) {
  await setup.publisher.stop()
  setup.server.handle(UPDATE_PROTOCOL, { ...UPDATE_LIMITS, burst: 99 }, async () =>
    encode({ revision: '1', documents: { profile: profile(), news: null }, jobs: [] }),
  )
  setup.server.handle(PICTURE_PROTOCOL, { ...PICTURE_LIMITS, burst: 99 }, async ({ body }) =>
    Uint8Array.from(files.find((file) => digestOf(file) === toHex(body)) ?? createNoisyPng(8, 8, 99)),
  )
}

it('DSK-5 ignores a profile that another key signed, or that exceeds the limits', async () => {
  const setup = await setUp()
  const profile = { about: 'Ours', website: null, picture: null }
  const documents = [
    signProfile(createIdentity(seededRandom(2)), profile),
    signProfile(setup.identity, { ...profile, website: 'javascript:alert(1)' }),
    signProfile(setup.identity, { ...profile, about: 'a'.repeat(2001) }),
    signProfile(setup.identity, profile),
  ]
  await serveHostile(setup, () => String(documents.shift()), [])
  for (const expected of [null, null, null, profile]) {
    await setup.follower.refresh()
    expect(setup.reader.get(setup.project).profile).toEqual(expected)
  }
})

it('DSK-5 does not decode a JPEG of many scans, even if a false length hides them', async () => {
  const setup = await setUp()
  const tables = `ffdb004300${'01'.repeat(64)}ffc400141001${'00'.repeat(15)}e0`
  const scans = 'ffda0008010100013f100001'.repeat(500)
  const file = Buffer.from(`ffd8${tables}ffc2000b080008000801011100ffddffff0000${scans}ffd9`, 'hex')
  const profile = { about: 'Ours', website: null, picture: digestOf(file) }
  await serveHostile(setup, () => signProfile(setup.identity, profile), [file])
  await setup.follower.refresh()
  expect(setup.reader.get(setup.project).profile).toEqual({ ...profile, picture: null })
})

it('DSK-5 shows only pictures that it re-encoded, and limits how many one project can send', async () => {
  const setup = await setUp()
  const huge = Buffer.from(createNoisyPng(8, 8))
  huge.writeUInt32BE(100_000, 16)
  const valid = Array.from({ length: 6 }, (_, seed) => createNoisyPng(8, 8, seed))
  const files = [Buffer.from('<svg onload="alert(1)"/>'), huge, ...valid]
  const ids = ['0'.repeat(64), ...files.map(digestOf)]
  let next = 0
  await serveHostile(
    setup,
    () => signProfile(setup.identity, { about: 'Ours', website: null, picture: String(ids[next++]) }),
    files,
  )
  const starts = []
  for (const id of ids) {
    await setup.follower.refresh()
    starts.push(toHex(setup.reader.picture(id)?.subarray(0, 2) ?? new Uint8Array()))
  }
  expect(starts).toEqual(['', '', '', 'ffd8', 'ffd8', 'ffd8', 'ffd8', 'ffd8', ''])
  expect(setup.reader.get(setup.project).profile).toMatchObject({ about: 'Ours', picture: null })
})

it('DSK-5 an admitted volunteer gets the public code while it is offered, and ignores any other text', async () => {
  const { world, project, follower, reader } = await setUp()
  const receive = async (code: string): Promise<string | undefined> => {
    world.code = code
    await follower.refresh()
    return reader.get(project).code
  }
  for (const code of ['ASKEE://JOIN/1/ABC234', 'https://reef.example/3fa85f64/#askee://join/2/abc234'])
    expect(await receive(code)).toBe(code)
  for (const code of ['', 'https://other.example/', 'ASKEE://JOIN/2/SECRET/ABC234'])
    expect(await receive(code)).toBeUndefined()
  world.isAdmitted = false
  expect(await receive('ASKEE://JOIN/1/ABC234')).toBeUndefined()
})

it('DSK-10 a volunteer keeps its rating, its last vote and the positions of its tasks across a restart', async () => {
  const { jobs, report, project, follower, addTask, startVolunteer } = await setUp()
  jobs.set('b', { id: 'a', state: 'running', tasks: 20, done: 12, offset: 10 })
  addTask('b')
  const vote = { campaign: 'b', task: 2, verdict: 'accepted' } as const
  follower.addVerdict({ requester: project, ...vote, task: 1, verdict: 'rejected' })
  follower.addVerdict({ requester: project, ...vote })
  Object.assign(report, { rating: { zone: 'trusted', reputation: 0.8 }, lastVote: { ...vote, others: 2 } })
  await follower.refresh()
  // Neither a withheld rating nor a vote without a settlement replaces them.
  Object.assign(report, { rating: null, lastVote: { ...vote, task: 7, others: 3 } })
  await follower.refresh()
  await follower.stop()
  const stored = (await startVolunteer()).contributions.get(project)
  expect(stored).toMatchObject({ rating: { reputation: 0.8 }, lastVote: { task: 2, others: 2 } })
  const running = ['b', 'other'].map((campaign, task) => ({
    campaign,
    task: task + 5,
    state: 'running' as const,
  }))
  expect(listOwnTasks(stored?.parts ?? [], stored!.jobs[0]!, running)).toEqual([
    { index: 12, state: 'accepted' },
    { index: 11, state: 'rejected' },
    { index: 15, state: 'running' },
  ])
})

it('DSK-10 CMP-16 only an admitted peer gets a report, and only on itself', async () => {
  const { world, report, reported, project, follower, contributions, addTask } = await setUp()
  report.rating = { zone: 'monitored', reputation: 0.05 }
  addTask('a')
  await follower.refresh()
  expect(contributions.get(project)?.rating).toEqual(report.rating)
  world.isAdmitted = false
  await follower.refresh()
  expect(reported).toEqual(['volunteer'])
  expect(contributions.get(project)?.rating).toBeUndefined()
})

it('DSK-10 recognizes a project that reports no rating, and still knows its own verdicts', async () => {
  const setup = await setUp()
  const { identity, project, follower, contributions } = setup
  await serveHostile(setup, () => signProfile(identity, { about: '', website: null, picture: null }), [])
  follower.addVerdict({ requester: project, campaign: 'a', task: 0, verdict: 'accepted' })
  await follower.refresh()
  expect(contributions.get(project)).toMatchObject({ rating: 'unsupported', lastVote: { others: null } })
})

it('DSK-10 a live display polls at the pace that the project sets, and not at all while nothing happens', async () => {
  const { time, world, jobs, report, project, follower, addTask } = await setUp()
  const countRequests = async (act: () => void): Promise<number> => {
    const before = world.requests
    const stop = time.every(SECOND, act)
    await time.advance(30 * SECOND)
    stop()
    return world.requests - before
  }
  const work = (): void => {
    addTask('a')
    follower.watch([{ requester: project, campaign: 'a', purpose: 'Map reefs' }])
  }
  expect(await countRequests(() => follower.watch([]))).toBe(0)
  jobs.set('a', { id: 'a', state: 'running', tasks: 9, done: 1 })
  report.interval = 10 * SECOND
  expect(await countRequests(work)).toBeLessThanOrEqual(4)
  expect(world.requests).toBeGreaterThanOrEqual(3)
  jobs.set('a', { id: 'a', state: 'finished', tasks: 9, done: 9 })
  await countRequests(() => follower.watch([]))
  expect(follower.watch([]).size).toBe(0)
})
