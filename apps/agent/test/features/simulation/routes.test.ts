import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fastify from 'fastify'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createSimulationHandlers } from '../../../src/features/simulation/routes.ts'
import { sendProblemResponse } from '../../../src/http/errors.ts'
import { registerRoutes } from '../../../src/http/register-routes.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-simulation-'))
const program = join(folder, 'simulator.mjs')
const server = fastify({ forceCloseConnections: true })
let address = ''

/**
 * A fake simulator that prints its arguments. With three nodes it runs until SIGTERM and exits slowly; with five it
 * fails.
 */
const SIMULATOR = `
import { writeFileSync } from 'node:fs'
const args = process.argv.slice(2)
// The handler must exist before the first line, after which the client may disconnect.
if (args.includes('--nodes=3')) process.once('SIGTERM', () => {
  writeFileSync(import.meta.dirname + '/ending', '')
  setTimeout(() => process.exit(), 500)
}) && setInterval(() => {}, 1000)
console.log(JSON.stringify({ type: 'workers', nodes: args }))
if (args.includes('--nodes=5')) { console.error('no room'); process.exitCode = 1 }
else if (args.includes('--keep')) process.stdin.once('data', (line) => { console.error(String(line)); process.exit(1) })
else if (!args.includes('--nodes=3')) console.log(JSON.stringify({ type: 'report', report: {} }))
`

const simulate = (request: object, signal: AbortSignal | null = null): Promise<Response> =>
  fetch(`${address}/v1/simulations`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(request),
    signal,
  })
const eventsOf = async (response: Response): Promise<object[]> =>
  (await response.text())
    .split('\n\n')
    .filter((part) => part !== '')
    .map((part) => JSON.parse(part.replace('data: ', '')))

beforeAll(async () => {
  writeFileSync(program, SIMULATOR)
  server.setErrorHandler((error, _, reply) => sendProblemResponse(reply, error))
  registerRoutes(server, createSimulationHandlers({ simulator: [process.execPath, program] }))
  address = await server.listen({ host: '127.0.0.1', port: 0 })
})
afterAll(async () => {
  await server.close()
  rmSync(folder, { recursive: true, force: true })
})

describe('a simulation started from the dashboard', () => {
  it('SIM-1 streams its events and ends with the report', async () => {
    const events = await eventsOf(
      await simulate({ nodes: 7, faulty: 1, faults: ['liar'], workloads: ['primes'] }),
    )
    const nodes = ['--live', '--nodes=7', '--faulty=1', '--faults=liar', '--workload', 'primes']
    expect(events).toEqual([
      { type: 'workers', nodes },
      { type: 'report', report: {} },
    ])
  })

  it('SIM-1 reports the last error line if it ends without a report', async () => {
    const events = await eventsOf(await simulate({ nodes: 5, faulty: 0 }))
    expect(events.at(-1)).toEqual({ type: 'failed', text: 'no room' })
  })

  it('SIM-1 blocks a second simulation until the client that started the first one disconnects', async () => {
    const gone = new AbortController()
    const first = await simulate({ nodes: 3, faulty: 0 }, gone.signal)
    await first.body?.getReader().read()
    expect(await (await simulate({ nodes: 7, faulty: 0 })).json()).toMatchObject({
      code: 'control/simulation-runs',
    })
    gone.abort()
    await expect.poll(() => existsSync(join(folder, 'ending'))).toBe(true)
    // Like a user who presses Stop and then Start.
    const next = await simulate({ nodes: 7, faulty: 0 })
    expect((await eventsOf(next)).at(-1)).toMatchObject({ type: 'report' })
  })

  it('SIM-5 passes actions to a mesh that stays, and refuses them without one', async () => {
    const post = (path: string, body: object) =>
      fetch(`${address}/v1/simulations/${path}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      })
    expect(await (await post('actions', { action: 'add' })).json()).toMatchObject({
      code: 'control/no-simulation',
    })
    const kept = await post('design', { keep: true })
    expect((await post('actions', { action: 'lie', volunteer: '4\nadd' })).status).toBe(400)
    await post('actions', { action: 'lie', volunteer: '4' })
    expect((await eventsOf(kept)).at(-1)).toEqual({ type: 'failed', text: 'lie 4' })
  })

  it.each([
    ['a workload name that is a command-line option', { nodes: 7, faulty: 0, workloads: ['--module'] }],
    ['a hundred computers', { nodes: 100, faulty: 0 }],
    ['more cheats than can be outvoted', { nodes: 3, faulty: 2 }],
  ])('SIM-1 is refused for %s', async (_, request) => {
    expect((await simulate(request)).status).toBe(400)
  })
})
