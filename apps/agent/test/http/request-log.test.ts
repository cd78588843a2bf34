import { mkdtempSync, rmSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { controlAddress } from '@askee/client'
import { type Logger, silentLogger, systemRandom } from '@askee/core'
import { afterAll, describe, expect, it } from 'vitest'
import { keysFeature } from '../../src/features/keys/feature.ts'
import { DirectRoutes } from '../../src/http/direct-transport.ts'
import { createControlServer } from '../../src/http/server.ts'

const folder = mkdtempSync(join(tmpdir(), 'askee-control-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

function post(socketPath: string, path: string, body: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const headers = { 'content-type': 'application/json' }
    const call = request({ socketPath, method: 'POST', path, headers }, (response) => {
      let text = ''
      response.on('data', (piece) => {
        text += piece
      })
      response.on('end', () => resolve(text))
    })
    call.once('error', reject).end(body)
  })
}

describe('the log of the control API', () => {
  it('STO-1 records the error code of a failed request but none of its content', async () => {
    const lines: string[] = []
    const logger: Logger = { ...silentLogger, warn: (...line) => void lines.push(JSON.stringify(line)) }
    const socket = controlAddress(join(folder, 'control.sock'))
    const parts = {
      logger,
      random: systemRandom,
      init: {},
      paths: { directory: folder, ballast: join(folder, 'ballast') },
      nodeKeys: {},
      directRoutes: new DirectRoutes(),
    } as never
    const server = createControlServer(parts, socket, [keysFeature])
    await server.start()
    const answer = await post(socket, '/v1/keys/rotate', '{"correct horse":1}')
    const malformed = await post(socket, '/v1/keys/rotate', '{"uses": battery staple')
    await server.stop()
    expect(answer).toContain('correct horse')
    expect(malformed).toContain('control/bad-request')
    expect(lines).toHaveLength(2)
    expect(lines.join()).toContain('codec/schema')
    expect(lines.join()).toContain('/v1/keys/rotate')
    expect(lines.join()).not.toMatch(/horse|battery/)
  })
})
