import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Writable } from 'node:stream'
import type { SimulationRequest, simulationRoutes } from '@askee/client'
import { AskeeError } from '@askee/core'
import type { FastifyReply } from 'fastify'
import type { RouteHandlers } from '../../http/register-routes.ts'
import type { AgentInit } from '../../runtime/init.ts'

/** How many characters are kept from the end of a simulation's standard error. */
const MAX_STDERR_LENGTH = 2000
const STOP_TIMEOUT_MS = 30_000

/** Runs a simulation in a child process for as long as the request lasts, and streams its events. */
export function createSimulationHandlers(
  init: Pick<AgentInit, 'simulator'>,
): RouteHandlers<typeof simulationRoutes> {
  /** The running simulation. It stays set until its process has exited. */
  let current: { isStopped: boolean; readonly ended: Promise<void>; readonly actions: Writable } | undefined

  const stream = async (args: readonly string[], reply: FastifyReply): Promise<FastifyReply> => {
    const [program, ...first] = init.simulator ?? []
    if (program === undefined) throw new AskeeError('control/no-simulator', 'this agent has no simulation')
    while (current !== undefined) {
      if (!current.isStopped)
        throw new AskeeError('control/simulation-runs', 'a simulation is already running: stop it first')
      // A stopped simulation needs a moment to shut down its agents.
      await current.ended
    }
    reply.hijack()
    const { raw } = reply
    if (raw.destroyed) return reply
    const { promise: ended, resolve } = Promise.withResolvers<void>()
    raw.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
    raw.flushHeaders()
    const child = spawn(program, [...first, ...args], { windowsHide: true })
    // A simulator that has exited is reported below.
    const run = { isStopped: false, ended, actions: child.stdin.on('error', () => undefined) }
    current = run
    let stderr = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr = `${stderr}${text}`.slice(-MAX_STDERR_LENGTH)
    })
    let last = ''
    createInterface({ input: child.stdout }).on('line', (line) => {
      last = line
      raw.write(`data: ${line}\n\n`)
    })
    const end = (text: string): void => {
      current = undefined
      resolve()
      if (!last.startsWith('{"type":"report"')) {
        raw.write(`data: ${JSON.stringify({ type: 'failed', text })}\n\n`)
      }
      raw.end()
    }
    child.once('error', (error) => end(error.message))
    child.once('close', () => end(stderr.trim().split('\n').at(-1) ?? ''))
    // On SIGTERM the simulator stops its agents and removes their files.
    raw.once('close', () => {
      run.isStopped = true
      // A kept mesh does the same when its input ends. On Windows the signal would kill it at once.
      child.stdin.end()
      setTimeout(() => child.kill('SIGTERM'), args.includes('--keep') ? STOP_TIMEOUT_MS : 0).unref()
    })
    return reply
  }
  return {
    simulate: ({ body }, reply) => stream(argumentsOf(body), reply),
    simulateDesign: ({ body }, reply) =>
      stream(['--live', body.keep ? '--keep' : '--scenario=design'], reply),
    actOnSimulation({ body }) {
      if (current?.isStopped !== false)
        throw new AskeeError('control/no-simulation', 'no simulation is running')
      current.actions.write(`${body.action} ${'volunteer' in body ? body.volunteer : ''}\n`)
    },
  }
}

function argumentsOf({ nodes, faulty, faults = [], workloads = [] }: SimulationRequest): string[] {
  return [
    '--live',
    `--nodes=${nodes}`,
    `--faulty=${faulty}`,
    ...(faults.length === 0 ? [] : [`--faults=${faults.join(',')}`]),
    ...(workloads.length === 0 ? [] : ['--workload', ...workloads]),
  ]
}
