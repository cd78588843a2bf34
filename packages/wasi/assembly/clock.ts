import { INVAL, OK } from './errno'

/** Midnight of 1 January 2000, UTC: the start of the timers, and the date and the file times of an input that states none. */
export const START_TIME: u64 = 946_684_800_000_000_000
/** The time of the timers, in nanoseconds. Each read advances it by `TICK`. Sleeping returns at once and advances it too. */
let clockTime: u64 = 946_684_800_000_000_000
/** How far the date is ahead of the timers. Programs of `askee cc` subtract `START_TIME` to get their CPU time. */
let dateOffset: u64 = 0
const TICK: u64 = 1000

const REALTIME: i32 = 0
const CLOCK: u8 = 0
const SUBSCRIPTION_BYTES: u32 = 48
const EVENT_BYTES: u32 = 32

export function startDateAt(date: u64): void {
  dateOffset = date - START_TIME
}

export function currentDate(): u64 {
  return clockTime + dateOffset
}

export function clock_time_get(clock: i32, _precision: u64, result: u32): i32 {
  clockTime += TICK
  store<u64>(result, clock == REALTIME ? currentDate() : clockTime)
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
  return load<i32>(subscription + 16) == REALTIME ? max(timeout, currentDate()) - dateOffset : timeout
}
