/** Generates the tables in docs/reference/protocol/requests.md and documents.md from the schemas and limits of the code. */
import { readFileSync, writeFileSync } from 'node:fs'
import { z } from 'zod'
import * as fields from '../packages/compute-protocol/src/fields.ts'
import { hexDigest, hexId } from '../packages/core/src/schemas.ts'
import { nodeIdSchema } from '../packages/keys/src/schemas.ts'
import { type Body, DOCUMENTS, REQUESTS, type RequestFormat } from './protocol-formats.ts'

type Tables = ReadonlyMap<string, string>

/** The types that docs/reference/protocol.md defines. */
const NAMED_TYPES = new Map<z.core.$ZodType, string>([
  [fields.digestField, 'digest'],
  [fields.campaignIdField, 'digest'],
  [hexDigest, 'digest'],
  [fields.leaseIdField, 'id'],
  [hexId, 'id'],
  [fields.nodeIdField, 'node id'],
  [nodeIdSchema, 'node id'],
  [fields.errorCodeField, 'code'],
  [fields.trapCodeField, 'trap'],
  [fields.fuelField, 'fuel'],
])
/** Longer than any byte string with a limit. Its pages are never touched, so it takes no memory. */
const PROBE = new Uint8Array(2 ** 29)

/** Returns each page's location and its text with current tables. */
export function renderProtocolPages(): { page: URL; text: string }[] {
  const requests = new Map(Object.entries(REQUESTS).map(([name, rows]) => [name, renderRequests(rows)]))
  requests.set('limits', renderLimits(Object.values(REQUESTS).flat()))
  const documents = Object.entries(DOCUMENTS).map(([name, rows]): [string, string] => [
    name,
    renderTable(
      ['document', 'signer', 'largest body', 'fields'],
      rows.map(([id, signer, max, schema]) => [
        renderName(id),
        signer,
        formatBytes(max),
        describeBody(schema),
      ]),
    ),
  ])
  return [fillPage('requests.md', requests), fillPage('documents.md', new Map(documents))]
}

/** Replaces the table that follows each comment `<!-- table: NAME -->`. */
function fillPage(file: string, tables: Tables): { page: URL; text: string } {
  const page = new URL(`../docs/reference/protocol/${file}`, import.meta.url)
  let text = readFileSync(page, 'utf8')
  for (const [name, table] of tables) {
    const place = new RegExp(`<!-- table: ${name} -->\\n(\\n(\\|.*\\n)+)?`)
    if (!place.test(text)) throw new Error(`${file} lacks the comment <!-- table: ${name} -->`)
    text = text.replace(place, () => `<!-- table: ${name} -->\n\n${table}\n`)
  }
  return { page, text }
}

function renderRequests(formats: readonly RequestFormat[]): string {
  const rows = formats.map(([name, , request, answer], index) => {
    const [, , requestAbove, answerAbove] = formats[index - 1] ?? []
    return [renderName(name), describeBody(request, requestAbove), describeBody(answer, answerAbove)]
  })
  return renderTable(['protocol', 'request', 'answer'], rows)
}

function renderLimits(formats: readonly RequestFormat[]): string {
  const groups = Map.groupBy(
    formats,
    ([, { maxRequestBytes, maxResponseBytes, ratePerSecond, burst, concurrency }]) =>
      [formatBytes(maxRequestBytes), formatBytes(maxResponseBytes), ratePerSecond, burst, concurrency].join(
        ' | ',
      ),
  )
  const rows = [...groups].map(([cells, group]) => [
    group.map(([name]) => renderName(name)).join(', '),
    cells,
  ])
  return renderTable(
    ['protocol', 'largest request', 'largest answer', 'per second', 'burst', 'concurrent'],
    rows,
  )
}

/** Describes a body. If it has all the fields of the body in the row above, only the new and changed ones are listed. */
function describeBody(body: Body, above?: Body): string {
  if (body === above && body instanceof z.ZodObject && Object.keys(body.shape).length > 0) return 'as above'
  if (typeof body === 'string') return body
  if (!(body instanceof z.ZodObject)) return describeType(body)
  const inherited = above instanceof z.ZodObject ? Object.keys(above.shape) : []
  if (above instanceof z.ZodObject && inherited.length > 1 && inherited.every((name) => name in body.shape)) {
    const changed = describeFields(body, (name) => !hasSameField(body, above, name))
    return changed === '' ? 'as above' : `as above, with ${changed}`
  }
  return describeFields(body) || 'an empty map'
}

function hasSameField(one: z.ZodObject, other: z.ZodObject, name: string): boolean {
  return name in other.shape && describeType(one.shape[name]) === describeType(other.shape[name])
}

function describeFields({ shape }: z.ZodObject, isListed = (_name: string): boolean => true): string {
  const names = Object.keys(shape).filter(isListed)
  return names.map((name) => `\`${name}\` ${describeType(shape[name])}`).join(', ')
}

/** Describes a schema in the notation that docs/reference/protocol.md explains. */
export function describeType(schema: z.core.$ZodType): string {
  // A refinement returns a copy of its schema.
  const named = NAMED_TYPES.get(schema) ?? NAMED_TYPES.get(schema._zod.parent ?? schema)
  if (named !== undefined) return named
  if (schema instanceof z.ZodObject) return `{ ${describeFields(schema)} }`
  if (schema instanceof z.ZodNullable) return `${describeType(schema.unwrap())} or null`
  if (schema instanceof z.ZodOptional) return `optional ${describeType(schema.unwrap())}`
  if (schema instanceof z.ZodCatch) return describeType(schema.unwrap())
  if (schema instanceof z.ZodPipe) return describeType(schema.in)
  if (schema instanceof z.ZodBoolean) return 'boolean'
  if (schema instanceof z.ZodLiteral) return [...schema.values].map(renderValue).join(' or ')
  if (schema instanceof z.ZodEnum) return schema.options.map(renderValue).join('\\|')
  if (schema instanceof z.ZodTuple) return `[${schema.def.items.map(describeType).join(', ')}]`
  if (schema instanceof z.ZodRecord) return `map of text to ${describeType(schema.valueType)}`
  if (schema instanceof z.ZodUnion) return describeUnion(schema.options)
  if (schema instanceof z.ZodCustom) return describeBytes(schema)
  if (schema instanceof z.ZodArray) {
    const { minItems, maxItems } = z.toJSONSchema(
      z.array(z.any()).check(...((schema.def.checks ?? []) as never[])),
    )
    return `[${describeType(schema.element)}]${describeRange(minItems, maxItems)}`
  }
  const { type, pattern, minLength, maxLength, minimum, exclusiveMinimum, maximum } = z.toJSONSchema(schema)
  if (type === 'string') {
    const form = pattern === undefined || pattern.length > 40 ? '' : ` \`${pattern.replaceAll('|', '\\|')}\``
    return `text${form}${describeRange(minLength, maxLength)}`
  }
  if (type !== 'integer' && type !== 'number')
    throw new Error(`no notation for the type ${schema._zod.def.type}`)
  const min = typeof exclusiveMinimum === 'number' ? exclusiveMinimum + 1 : minimum
  if (min === Number.MIN_SAFE_INTEGER) return `signed ${type}`
  return `${type}${describeRange(min, maximum === Number.MAX_SAFE_INTEGER ? undefined : maximum)}`
}

/** Lists the fields that all variants of a map have once, before the variants. */
function describeUnion(options: readonly z.core.$ZodType[]): string {
  const maps = options.filter((option) => option instanceof z.ZodObject)
  const [first] = maps
  if (first === undefined || maps.length < options.length) return options.map(describeType).join(' or ')
  const isCommon = (name: string): boolean =>
    name in first.shape && maps.every((map) => hasSameField(first, map, name))
  const variants = maps.map((map) => describeFields(map, (name) => !isCommon(name)))
  const common = describeFields(first, isCommon)
  return `{ ${common}${common && ', and '}either ${variants.join('; or ')} }`
}

/** The limits of a byte string are hidden in a predicate, so they are found by trying lengths. */
function describeBytes(schema: z.core.$ZodType): string {
  const accepts = (length: number): boolean => z.safeParse(schema, PROBE.subarray(0, length)).success
  if (accepts(PROBE.length)) return 'bytes'
  let longest = Array.from({ length: 65 }, (_, length) => length).find(accepts)
  if (longest === undefined) throw new Error('a custom schema is no byte string: add it to NAMED_TYPES')
  if (longest > 0) return `${longest} bytes`
  for (let step = PROBE.length / 2; step >= 1; step /= 2) if (accepts(longest + step)) longest += step
  return `bytes (≤ ${formatBytes(longest)})`
}

function describeRange(min = 0, max?: number): string {
  const [from, to] = [min, max].map((bound) => bound?.toLocaleString('en'))
  if (max === undefined) return min === 0 ? '' : ` (≥ ${from})`
  if (min === max) return ` (${to})`
  return min === 0 ? ` (≤ ${to})` : ` (${from}…${to})`
}

function formatBytes(bytes: number): string {
  if (bytes >= 2 ** 20)
    return `${Math.floor(bytes / 2 ** 20)} MiB${bytes % 2 ** 20 ? ` + ${formatBytes(bytes % 2 ** 20)}` : ''}`
  return bytes >= 1024 && bytes % 256 === 0 ? `${bytes / 1024} KiB` : `${bytes.toLocaleString('en')} B`
}

const renderValue = (value: unknown): string => (typeof value === 'string' ? `\`${value}\`` : String(value))
const renderName = (name: string): string => (name.includes('/') ? `\`${name}\`` : name)

function renderTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n')
}

if (import.meta.main) for (const { page, text } of renderProtocolPages()) writeFileSync(page, text)
