import { request } from 'node:http'
import { ROUTES, ROUTES_BY_FEATURE, type Route } from '@askee/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { z } from 'zod'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../test/fixtures/mesh.ts'
import type { Agent } from '../../src/index.ts'

const routes = Object.values<Route>(ROUTES)

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
let agent: Agent
beforeAll(async () => {
  agent = await mesh.host('agent')
})
afterAll(() => mesh.stop())

function ask(method: string, path: string, body?: string): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const headers = body === undefined ? {} : { 'content-type': 'application/json' }
    const call = request({ socketPath: agent.socket, method, path, headers }, (response) => {
      let text = ''
      response.on('data', (piece) => {
        text += piece
      })
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text }))
    })
    call.once('error', reject).end(body)
  })
}

describe('the route table', () => {
  it('DSH-2 has no duplicate route names across features', () => {
    const names = Object.values(ROUTES_BY_FEATURE).flatMap((table) => Object.keys(table))
    expect(Object.keys(ROUTES)).toEqual(names)
  })

  it('DSH-2 every route rejects a body that fails its schema', async () => {
    const strange = JSON.stringify({ 'no such field': 1 })
    for (const { method, path, body: schema } of routes) {
      if (schema === undefined || typeof schema === 'string') continue
      expect([path, schema.safeParse({ 'no such field': 1 }).success]).toEqual([path, false])
      const { status, text } = await ask(method, path.replace(/:\w+/, 'abcd'), strange)
      // Some handlers report an unknown ID before they read the body.
      expect([path, status, text]).toEqual([
        path,
        expect.any(Number),
        expect.stringMatching(/codec\/schema|unknown|node-id/),
      ])
    }
  })

  it('DSH-2 every GET route without parameters responds according to its schema', async () => {
    for (const { method, path, query, response } of routes) {
      const needsParameters = path.includes(':') || query?.safeParse({}).success === false
      if (method !== 'GET' || needsParameters || !(response instanceof z.ZodType)) continue
      const { status, text } = await ask(method, path)
      expect([path, status]).toEqual([path, 200])
      expect([path, response.safeParse(JSON.parse(text)).error]).toEqual([path, undefined])
    }
  })

  it('DSH-2 is served as OpenAPI 3.1 with parameters and body schemas', async () => {
    const { text } = await ask('GET', '/v1/openapi.json')
    const { openapi, paths } = JSON.parse(text)
    expect(openapi).toBe('3.1.1')
    const { post } = paths['/v1/consents/{id}/grant']
    expect(post.parameters).toEqual([{ name: 'id', in: 'path', required: true, schema: { type: 'string' } }])
    expect(post.requestBody.content['application/json'].schema.required).toEqual(['textDigest'])
    expect(paths['/v1/pause'].post.requestBody.content['application/json'].schema.anyOf).toHaveLength(2)
  })
})

describe('Prometheus metrics', () => {
  it('DSH-2 DSH-3 use the text format, declare their types and contain no node ID', async () => {
    const { status, text } = await ask('GET', '/metrics')
    expect(status).toBe(200)
    for (const line of text.trimEnd().split('\n')) {
      expect(line).toMatch(
        /^(# (HELP|TYPE) askee_\w+ .+|askee_\w+(\{\w+="[^"\n]*"(,\w+="[^"\n]*")*\})? \d+(\.\d+)?)$/,
      )
    }
    expect(text).toContain('# TYPE askee_tasks_completed_total counter\naskee_tasks_completed_total 0\n')
    expect(text).toContain('askee_state{state="unused"} 1\n')
    expect(text).not.toContain(agent.node)
  })
})
