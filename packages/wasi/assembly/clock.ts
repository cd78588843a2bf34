import { INVAL, OK } from './errno'

/** Midnight of 1 January 2000, UTC: the start of the timers, and the date and the file times of an input that states none. */
export const START_TIME: u64 = 946_684_800_000_000_000
/** The time of the timers, in nanoseconds. Each read advances it by `TICK`. Sleeping returns at once and advances it too. */
let clockTime: u64 = 946_684_800_000_000_000
/** How far the date is ahead of the timers. Programs of `askee cc` subtract `START_TIME` to get their CPU time. */
let dateOffset: u64 = 0
/** How far the monotonic clock is ahead of them. */
let monotonicOffset: u64 = 0
const TICK: u64 = 1000
const SECOND: u64 = 1_000_000_000
const MAX_CPU_START: u64 = 4_000_000

const REALTIME: i32 = 0
const MONOTONIC: i32 = 1
const CLOCK: u8 = 0
const SUBSCRIPTION_BYTES: u32 = 48
const EVENT_BYTES: u32 = 32

/** Programs take seeds from every clock, so each starts at a random value. The date stays within its second. */
export function startDateAt(date: u64, seed: u64): void {
  // A Python function sets its clock itself, for each call.
  if (date == START_TIME) return
  const bits = seed * 0x9e37_79b9_7f4a_7c15
  clockTime += bits % MAX_CPU_START
  monotonicOffset = bits >> 24
  dateOffset = date + ((bits >> 8) % (SECOND - (date % SECOND))) - clockTime
}

function offsetOf(clock: i32): u64 {
  return clock == REALTIME ? dateOffset : clock == MONOTONIC ? monotonicOffset : 0
}

export function currentDate(): u64 {
  return clockTime + dateOffset
}

export function clock_time_get(clock: i32, _precision: u64, result: u32): i32 {
  clockTime += TICK
  store<u64>(result, clockTime + offsetOf(clock))
  return OK
}

export function clock_res_get(_clock: i32, result: u32): i32 {
  store<u64>(result, TICK)
  return OK
}

/** WASI `poll_oneoff`. Files are always ready. If only clocks are polled, time jumps to the earliest timeout. */
export function poll_oneoff(subscriptions: u32, events: u32, count: u32, result: u32): i32 {
  if (count == 0) return INVAL
  // Relative timeouts count from the start of the call.
  const begin = clockTime
  let first: u64 = u64.MAX_VALUE
  for (let index: u32 = 0; index < count; index++) {
    first = min(first, dueTime(subscriptions + index * SUBSCRIPTION_BYTES, begin))
  }
  if (first > clockTime) clockTime = first
  let ready: u32 = 0
  for (let index: u32 = 0; index < count; index++) {
    const subscription = subscriptions + index * SUBSCRIPTION_BYTES
    const due = dueTime(subscription, begin)
    if (due > first) continue
    const event = events + ready++ * EVENT_BYTES
    memory.fill(event, 0, EVENT_BYTES)
    store<u64>(event, load<u64>(subscription))
    store<u8>(event + 10, load<u8>(subscription + 8))
  }
  store<u32>(result, ready)
  return OK
}

/** Returns the time at which a poll subscription is ready; 0 for a file, which always is. */
function dueTime(subscription: u32, begin: u64): u64 {
  if (load<u8>(subscription + 8) != CLOCK) return 0
  const timeout = load<u64>(subscription + 24)
  const isAbsolute = (load<u16>(subscription + 40) & 1) != 0
  if (!isAbsolute) return begin + timeout
  const offset = offsetOf(load<i32>(subscription + 16))
  return max(timeout, clockTime + offset) - offset
}
