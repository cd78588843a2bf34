import { paramNames, problemDetailsSchema, ROUTES, type Route } from '@askee/client'
import { z } from 'zod'

const TYPES = {
  stream: 'application/octet-stream',
  bytes: 'application/octet-stream',
  text: 'text/plain',
  events: 'text/event-stream',
  lines: 'application/x-ndjson',
} as const

/** Describes the route table in OpenAPI 3.1 (https://spec.openapis.org/oas/v3.1.1). */
export function createOpenApiDocument(version: string): Record<string, unknown> {
  const paths: Record<string, Record<string, object>> = {}
  for (const route of Object.values<Route>(ROUTES)) {
    const path = route.path.replace(/:(\w+)/g, '{$1}')
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operationOf(route) }
  }
  return {
    openapi: '3.1.1',
    info: {
      title: 'Askee control API',
      version,
      description:
        'HTTP on the unix socket control.sock in the data directory, accessible only to its owner. Askee windows use a loopback port.',
      license: { name: 'Apache-2.0 OR MIT' },
    },
    paths,
  }
}

function operationOf({ path, summary, body, isBodyOptional, response, query }: Route): object {
  const text = { type: 'string' }
  const inPath = paramNames(path).map((name) => ({ name, in: 'path', required: true, schema: text }))
  const inQuery = Object.entries(query?.shape ?? {}).map(([name, schema]) => ({
    name,
    in: 'query',
    schema: toJsonSchema(schema as z.ZodType, 'input'),
  }))
  return {
    summary,
    parameters: [...inPath, ...inQuery],
    ...(body && { requestBody: { required: !isBodyOptional, content: content(body, 'input') } }),
    responses: {
      ...(response === undefined
        ? { 204: { description: 'done' } }
        : { 200: { description: 'done', content: content(response, 'output') } }),
      default: {
        description: 'An error: `code` is stable, `detail` is for people (RFC 9457)',
        content: { 'application/problem+json': { schema: toJsonSchema(problemDetailsSchema, 'output') } },
      },
    },
  }
}

function content(format: z.ZodType | keyof typeof TYPES, io: 'input' | 'output'): object {
  return typeof format === 'string'
    ? { [TYPES[format]]: { schema: { type: 'string' } } }
    : { 'application/json': { schema: toJsonSchema(format, io) } }
}

export type JsonSchema = z.core.JSONSchema.JSONSchema

/** Converts a Zod schema to JSON Schema. `io` selects whether the result describes the values before or after parsing. */
export function toJsonSchema(schema: z.ZodType, io: 'input' | 'output'): JsonSchema {
  const { $schema: _, ...plain } = z.toJSONSchema(schema, { io, unrepresentable: 'any' })
  return plain
}
