import type { Connection, ConnectionLimits } from '@libp2p/interface'
import { MAX_LIGHT_CIRCUIT_BYTES, MIN_WORK_CIRCUIT_BYTES, MIN_WORK_CIRCUIT_SECONDS } from './defaults.ts'

/** The requests that may cross a limited relay. A volunteer needs them before consenting to contact a STUN server. */
const INTRODUCTION_PROTOCOLS = /^\/askee\/(?:discovery|connection|project\/update)\//

/** The first result for each connection, because libp2p counts its limits down. */
const classified = new WeakMap<Connection, boolean>()

/** Whether a relay's limits for a circuit show that it is meant only for signaling. */
export function areSignalingLimits({ bytes, seconds }: ConnectionLimits): boolean {
  return (
    (bytes !== undefined && bytes < MIN_WORK_CIRCUIT_BYTES) ||
    (seconds !== undefined && seconds < MIN_WORK_CIRCUIT_SECONDS)
  )
}

/** Whether a connection leads through a limited relay. */
export function isSignalingOnly(connection: Connection): boolean {
  if (connection.limits === undefined) return false
  const result = classified.get(connection) ?? areSignalingLimits(connection.limits)
  classified.set(connection, result)
  return result
}

/** The data limit of each circuit when it was first seen. */
const initialBytes = new WeakMap<Connection, bigint>()

/** Whether a circuit may carry requests, and has carried too little to be worth a direct connection, which is never silent. */
export function isLightlyUsed(connection: Connection): boolean {
  const left = connection.limits?.bytes
  if (left === undefined || isSignalingOnly(connection)) return false
  const initial = initialBytes.get(connection) ?? left
  initialBytes.set(connection, initial)
  return initial - left < MAX_LIGHT_CIRCUIT_BYTES
}

export function mayCarry(connection: Connection, protocol: string): boolean {
  return !isSignalingOnly(connection) || INTRODUCTION_PROTOCOLS.test(protocol)
}
