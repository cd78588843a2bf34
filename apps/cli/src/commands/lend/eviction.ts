import { readFileSync } from 'node:fs'
import { constants } from 'node:os'
import { orUndefined, systemTimers } from '@askee/core'
import { SECOND } from '@askee/core/units'
import { createStopSignal } from '../agent/agent.ts'

/** The signals with which schedulers end a job, or warn of its end. */
const SIGNALS = ['SIGTERM', 'SIGUSR1', 'SIGUSR2', 'SIGXCPU'] as const

/** Aborts when the scheduler or the user ends the node. A scheduler may repeat its signal, which must not cut the handover short. */
export function createEvictionSignal(): AbortSignal {
  const evicted = new AbortController()
  const evict = (): void => evicted.abort()
  createStopSignal().addEventListener('abort', evict)
  for (const name of SIGNALS) process.on(name, evict)
  systemTimers.every(SECOND, () => {
    if (isUsr1Pending()) evict()
  })
  return evicted.signal
}

/** Node's flag against the debugger leaves SIGUSR1 blocked, so it reaches no listener. Linux lists it as pending. */
function isUsr1Pending(): boolean {
  const status = orUndefined(() => readFileSync('/proc/self/status', 'utf8')) ?? ''
  const mask = /^ShdPnd:\s*(\w+)/m.exec(status)?.[1]
  return mask !== undefined && ((BigInt(`0x${mask}`) >> BigInt(constants.signals.SIGUSR1 - 1)) & 1n) === 1n
}
