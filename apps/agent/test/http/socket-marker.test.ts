import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { agentPaths } from '@askee/data-directory'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createControlServer } from '../../src/http/server.ts'
import { systemEnvironment } from '../../src/runtime/environment.ts'

it('DSK-4 leaves a file in place of the socket on Windows until it stops cleanly', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-marker-'))
  const paths = agentPaths(folder, join(folder, 'pipe'))
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  const server = createControlServer({ ...systemEnvironment, paths } as never, paths.socket, [])
  onTestFinished(() => {
    platform.mockRestore()
    rmSync(folder, { recursive: true })
  })
  await server.start(new AbortController().signal)
  expect.soft(existsSync(join(folder, 'control.sock'))).toBe(true)
  await server.stop()
  expect(existsSync(join(folder, 'control.sock'))).toBe(false)
})
