import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { checkModel } from '../../../scripts/tlc.ts'

const SPECS = fileURLToPath(new URL('../../../specs/tla/', import.meta.url))

/** An event name and its parameters. */
export type TraceEvent = { readonly event: string } & Readonly<Record<string, Value>>

/** A TLA+ value. Arrays become sets. */
type Value = string | number | readonly (string | number)[]
type Constants = Readonly<Record<string, Value | boolean>>

/** Recorded traces, with the specification, constants and invariants to check them against. */
export interface TraceRecording {
  /** Name of the trace specification module. */
  readonly specification: string
  readonly constants: Constants
  readonly invariants: readonly string[]
  readonly traces: readonly (readonly TraceEvent[])[]
}

/**
 * Replays a recording against its trace specification.
 * @returns null if all events are allowed, otherwise the offending event and those before it
 */
export async function findViolation(recording: TraceRecording): Promise<string | null> {
  const { specification, constants, invariants, traces } = recording
  const folder = mkdtempSync(join(tmpdir(), 'askee-trace-'))
  try {
    for (const name of readdirSync(SPECS)) copyFileSync(join(SPECS, name), join(folder, name))
    const sequences = traces.map((trace) => `<<${trace.map(toRecord).join(',\n')}>>`)
    const module = [
      '---- MODULE Traces ----',
      'EXTENDS Sequences',
      `Traces == <<${sequences.join(',\n')}>>`,
      '====',
    ]
    writeFileSync(join(folder, 'Traces.tla'), module.join('\n'))
    const values = Object.entries(constants).map(([name, value]) => `${name} = ${toConstant(value)}`)
    const config = ['SPECIFICATION TraceSpec', 'CONSTANTS', ...values, `INVARIANTS ${invariants.join(' ')}`]
    writeFileSync(join(folder, `${specification}.cfg`), config.join('\n'))
    const { holds, output } = await checkModel(folder, specification, specification)
    return holds ? null : describe(traces, output)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** Returns the events that the trace specification defines but no trace contains. */
export function findUnrecordedEvents({ specification, traces }: TraceRecording): string[] {
  const text = readFileSync(join(SPECS, `${specification}.tla`), 'utf8')
  const seen = new Set(traces.flat().map(({ event }) => event))
  return [...text.matchAll(/event = "(\w+)"/g)].flatMap(([, name = '']) => (seen.has(name) ? [] : [name]))
}

function toRecord(event: TraceEvent): string {
  const fields = Object.entries(event).map(([name, value]) => `${name} |-> ${toConstant(value)}`)
  return `[${fields.join(', ')}]`
}

function toConstant(value: Value | boolean): string {
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE'
  return typeof value === 'object' ? `{${value.map(toConstant).join(', ')}}` : JSON.stringify(value)
}

function describe(traces: TraceRecording['traces'], output: string): string {
  const last = (name: string): number =>
    Number([...output.matchAll(new RegExp(`/\\\\ ${name} = (\\d+)`, 'g'))].at(-1)?.[1])
  const trace = traces[last('traceIndex') - 1] ?? []
  const events = trace.slice(0, last('at')).map((event) => JSON.stringify(event))
  const violated = /^Error: (Invariant .*)/m.exec(output)?.[1] ?? 'The last event is not allowed.'
  return [violated, ...events].join('\n')
}
