import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { SimulationRequest, simulationRoutes } from '@askee/client'
import { AskeeError } from '@askee/core'
import type { Handlers } from '../../http/register-routes.ts'

/** Last words of a failed simulation that are told. */
const MAX_WORDS = 2000

/**
 * A simulation for the window, in a process of its own: its events as a server-sent stream, its life that of the request.
 * @param simulator program and first arguments of `askee simulate`; undefined where this agent was started without the command
 */
export function simulationHandlers({
  simulator,
}: {
  readonly simulator?: readonly string[] | undefined
}): Handlers<typeof simulationRoutes> {
  /** Until its process has ended. */
  let current: { isStopped: boolean; readonly ended: Promise<void> } | undefined

  return {
    simulate: async ({ body }, reply) => {
      const [program, ...first] = simulator ?? []
      const args = argumentsOf(body)
      if (program === undefined) throw new AskeeError('control/no-simulator', 'this agent has no simulation')
      while (current !== undefined) {
        if (!current.isStopped)
          throw new AskeeError('control/simulation-runs', 'a simulation is already running: stop it first')
        // Its agents take a moment.
        await current.ended
      }
      reply.hijack()
      const { raw } = reply
      if (raw.destroyed) return reply
      const { promise: ended, resolve } = Promise.withResolvers<void>()
      const run = { isStopped: false, ended }
      current = run
      raw.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
      raw.flushHeaders()
      const child = spawn(program, [...first, ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
      let words = ''
      child.stderr.setEncoding('utf8').on('data', (text: string) => {
        words = `${words}${text}`.slice(-MAX_WORDS)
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
      child.once('close', () => end(words.trim().split('\n').at(-1) ?? ''))
      // It stops its agents and removes what they wrote.
      raw.once('close', () => {
        run.isStopped = true
        child.kill('SIGTERM')
      })
      return reply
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
