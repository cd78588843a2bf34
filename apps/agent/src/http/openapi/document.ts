import { problemSchema } from '@askee/client'
import type { FastifyInstance } from 'fastify'
import { z } from 'zod'
import { VERSION } from '../../version.ts'
import type { Operation } from './operation.ts'
import { OPERATIONS } from './operations.ts'

const TYPES = {
  bytes: 'application/octet-stream',
  text: 'text/plain',
  events: 'text/event-stream',
  lines: 'application/x-ndjson',
} as const

/** `GET /v1/openapi.json`: the API described by the schemas that the agent itself validates with. */
export function openApiRoutes(server: FastifyInstance): void {
  let document: object | undefined
  server.get('/v1/openapi.json', async () => {
    // Made once, for whoever asks: most agents are never asked.
    document ??= openApiDocument()
    return document
  })
}

/** OpenAPI 3.1 (https://spec.openapis.org/oas/v3.1.1). */
export function openApiDocument(): object {
  const paths: Record<string, Record<string, object>> = {}
  for (const operation of OPERATIONS) {
    const path = operation.path.replace(/:(\w+)/g, '{$1}')
    paths[path] = { ...paths[path], [operation.method]: described(operation) }
  }
  return {
    openapi: '3.1.1',
    info: {
      title: 'Askee control API',
      version: VERSION,
      description:
        'HTTP on the unix socket control.sock in the data directory, accessible only to its owner. Askee windows use a loopback port.',
      license: { name: 'Apache-2.0 OR MIT' },
    },
    paths,
  }
}

function described({ path, summary, request, response, query }: Operation): object {
  const inPath = [...path.matchAll(/:(\w+)/g)].map(([, name]) => ({
    name,
    in: 'path',
    required: true,
    schema: { type: 'string' },
  }))
  const inQuery = Object.entries(query?.shape ?? {}).map(([name, schema]) => ({
    name,
    in: 'query',
    schema: jsonSchema(schema as z.ZodType, 'input'),
  }))
  return {
    summary,
    parameters: [...inPath, ...inQuery],
    ...(request === undefined ? {} : { requestBody: { required: true, content: content(request, 'input') } }),
    responses: {
      ...(response === undefined
        ? { 204: { description: 'done' } }
        : { 200: { description: 'done', content: content(response, 'output') } }),
      default: {
        description: 'An error: `code` is stable, `detail` is for people (RFC 9457)',
        content: { 'application/problem+json': { schema: jsonSchema(problemSchema, 'output') } },
      },
    },
  }
}

function content(what: z.ZodType | keyof typeof TYPES, io: 'input' | 'output'): object {
  return typeof what === 'string'
    ? { [TYPES[what]]: { schema: { type: 'string' } } }
    : { 'application/json': { schema: jsonSchema(what, io) } }
}

function jsonSchema(schema: z.ZodType, io: 'input' | 'output'): object {
  const { $schema: _, ...plain } = z.toJSONSchema(schema, { io, unrepresentable: 'any' })
  return plain
}
