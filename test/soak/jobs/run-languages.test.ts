import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { compileNativeAndWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { askee } from '../../fixtures/askee.ts'
import { fetchInterpreters } from '../../fixtures/interpreters.ts'
import { RUN_COMMAND_TIMEOUT_MS, RunCommandFixture, SAMPLE_TEXT_FILES } from '../../fixtures/run-fleet.ts'

const SCRIPT = fileURLToPath(new URL('../../../packages/wasi/test/programs/words.py', import.meta.url))

describe('askee run on seven nodes, two of which collude', () => {
  let fleet: RunCommandFixture
  beforeAll(async () => {
    fleet = await RunCommandFixture.start(5, 2)
  }, RUN_COMMAND_TIMEOUT_MS)
  afterAll(() => fleet?.stop(), RUN_COMMAND_TIMEOUT_MS)

  it.for(['words.c', 'words.cpp', 'words.rs', 'web.go'])(
    'CMP-9 CMP-3 gives the same bytes as a local run of %s',
    async (source, { skip }) => {
      if ((await fleet.compareWithNative(source, '--f', '2')) === undefined)
        skip(`no compiler for ${source} here`)
    },
  )

  it('CMP-9 CMP-3 gives the same bytes as a local run of a Python script', async ({ skip }) => {
    const interpreters = fetchInterpreters()
    if (typeof interpreters === 'string') return skip(interpreters)
    const [out, texts] = [join(fleet.folder, 'out of Python'), join(fleet.folder, 'texts')]
    const options = ['--f', '2', '--input-dir', texts, '--output-dir', out, '--files', SCRIPT]
    const run = await fleet.run(interpreters.python, ...options, '--', 'words.py', '{}')
    expect(run, run.stderr).toMatchObject({ code: 0 })
    for (const name of Object.keys(SAMPLE_TEXT_FILES)) {
      const native = execFileSync('python3', [SCRIPT, join(texts, name)])
      expect(readFileSync(join(out, `${name}.out`))).toEqual(native)
    }
    interpreters.remove()
  })
})

it('WSM-6 SBX-1 a program with an HTTP client can reach itself but no other host', async ({ skip }) => {
  const programs = compileNativeAndWasi('web.go')
  if (programs === undefined) return skip('no compiler for Go here')
  let asked = 0
  const server = createServer((_, answer) => {
    asked += 1
    answer.end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  try {
    const program = `${programs.native}.wasm`
    writeFileSync(program, programs.wasi)
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
    const run = await askee(['run', program, '--local', '--each', SCRIPT, '--', '{}', address])
    expect(run.stdout).toMatch(/^200 OK application\/json\n\{.*\}\n.*connection refused\n$/i)
    expect(run).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('as a task it has no network access'),
    })
    expect(asked).toBe(0)
  } finally {
    server.close()
    programs.remove()
  }
})
