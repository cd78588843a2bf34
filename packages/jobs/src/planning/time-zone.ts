/** Describes a time zone for the C library of `askee cc` (packages/toolchain/runtime/time-zone.c), which has no database of zones. */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { orUndefined } from '@askee/core'
import { tryStat } from '../inputs/files.ts'

interface LocalTime {
  readonly name: string
  /** In seconds east of UTC. */
  readonly offset: number
  readonly isSummer: boolean
}

interface Zone {
  /** The local time before the first transition. */
  readonly first: LocalTime
  /** Each has its time in seconds since 1970. */
  readonly transitions: readonly (readonly [at: number, to: LocalTime])[]
  /** The rule of POSIX for the time after the last transition. */
  readonly rule: string
}

const TZIF_HEADER_BYTES = 44
const MAX_FILE_BYTES = 65_536
/** JavaScript gives no rule, so its transitions are listed up to this year. */
const LAST_YEAR = 2100

/** Returns this computer's time zone, as a value of the variable `TZ`. */
export function findTimeZone(): string {
  return process.env.TZ || new Intl.DateTimeFormat().resolvedOptions().timeZone
}

/**
 * Returns a zone as words: its name, its rule, its kinds of local time and its transitions, each list after its length. Numbers are
 * in base 36. A name that no database has may be a rule, and is returned alone.
 */
export function describeTimeZone(name: string): string {
  const id = name.replace(/^:/, '')
  const path = resolve(process.env.TZDIR || '/usr/share/zoneinfo', id)
  const zone = orUndefined(() => readZoneFile(path)) ?? orUndefined(() => deriveZone(id))
  if (zone === undefined) return name
  const spell = ({ name, offset, isSummer }: LocalTime): string =>
    `${name} ${offset.toString(36)} ${Number(isSummer)}`
  const types = [...new Set([zone.first, ...zone.transitions.map(([, to]) => to)].map(spell))]
  const transitions = zone.transitions.flatMap(([at, to], index) => [
    at - (zone.transitions[index - 1]?.[0] ?? 0),
    types.indexOf(spell(to)),
  ])
  const numbers = [zone.transitions.length, ...transitions].map((number) => number.toString(36))
  return [name, zone.rule, types.length.toString(36), ...types, ...numbers].join(' ')
}

/** Reads the 64-bit data of a file in the format of RFC 9636. */
function readZoneFile(path: string): Zone | undefined {
  const found = tryStat(path)
  if (!found?.isFile() || found.size > MAX_FILE_BYTES) return undefined
  const file = readFileSync(path)
  if (!/^TZif[2-4]/.test(file.toString('latin1', 0, 5))) return undefined
  const locate = (header: number, timeBytes: number) => {
    const count = (index: number): number => file.readUInt32BE(header + 20 + 4 * index)
    const times = header + TZIF_HEADER_BYTES
    const indices = times + count(3) * timeBytes
    const types = indices + count(3)
    const names = types + 6 * count(4)
    const end = names + count(5) + count(2) * (timeBytes + 4) + count(1) + count(0)
    return { times, indices, types, names, end }
  }
  const { times, indices, types, names, end } = locate(locate(0, 4).end, 8)
  const typeOf = (index: number): LocalTime => {
    const name = names + file.readUInt8(types + 6 * index + 5)
    return {
      name: file.toString('latin1', name, file.indexOf(0, name)),
      offset: file.readInt32BE(types + 6 * index),
      isSummer: file.readUInt8(types + 6 * index + 4) !== 0,
    }
  }
  const transitions = [...file.subarray(indices, types)]
    .map((type, index) => [Number(file.readBigInt64BE(times + 8 * index)), typeOf(type)] as const)
    // Some files begin with a transition before the Big Bang.
    .filter(([at]) => Number.isSafeInteger(at))
  return { first: typeOf(0), transitions, rule: file.toString('latin1', end).trim() }
}

/** For computers without zone files, such as those with Windows. JavaScript knows no abbreviations, so each name is an offset. */
function deriveZone(id: string): Zone {
  const localTimeOf = (moment: Temporal.ZonedDateTime): LocalTime => ({
    name: moment.offset.replace(/(?::00)+$|:/g, ''),
    offset: moment.offsetNanoseconds / 1e9,
    isSummer: [-1, 1].every((sign) =>
      [1, 3, 6, 9].some(
        (months) => moment.add({ months: sign * months }).offsetNanoseconds < moment.offsetNanoseconds,
      ),
    ),
  })
  let moment = Temporal.Instant.from('1800-01-01T00:00Z').toZonedDateTimeISO(id)
  const first = localTimeOf(moment)
  const transitions: [number, LocalTime][] = []
  for (;;) {
    const next = moment.getTimeZoneTransition('next')
    if (next === null || next.year > LAST_YEAR) break
    transitions.push([next.epochMilliseconds / 1000, localTimeOf(next)])
    moment = next
  }
  const west = moment.offset.replace(/^./, (sign) => (sign === '+' ? '-' : ''))
  return { first, transitions, rule: `<${localTimeOf(moment).name}>${west}` }
}
