import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AskeeError } from '@askee/core'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readElfDependencies } from '../src/v8/elf.ts'
import { listV8RuntimeFiles } from '../src/v8/files.ts'
import { RUNNER_SCRIPT_DIRECTORY } from '../src/v8/flags.ts'

describe.runIf(process.platform === 'linux')("the files of V8's runner", () => {
  let folder = ''
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'askee-elf-'))
  })
  afterAll(() => rm(folder, { recursive: true, force: true }))

  it('SBX-2 are exactly the libraries of Node, the runner script and the library that seals the runner', async () => {
    const init = { program: process.execPath, child: RUNNER_SCRIPT_DIRECTORY, seal: join(folder, 'seal.so') }
    const { interpreter, files } = await listV8RuntimeFiles(init)
    const program = await readElfDependencies(process.execPath)
    expect(interpreter?.outside).toBe(program.interpreter)
    const libraries = files.filter(({ inside }) => inside.startsWith('/lib/'))
    const named = new Set(libraries.map(({ inside }) => inside.slice('/lib/'.length)))
    const needed = new Set(program.libraries)
    for (const { outside } of libraries)
      for (const name of (await readElfDependencies(outside)).libraries) needed.add(name)
    const loader = program.interpreter?.split('/').at(-1)
    expect([...named].sort()).toEqual([...needed].filter((name) => name !== loader).sort())
    const others = files.filter(({ inside }) => !inside.startsWith('/lib/')).map(({ inside }) => inside)
    expect(others.sort()).toEqual(
      ['host', 'instances', 'main', 'pipes', 'platform', 'program', 'shared', 'state', 'warm-up']
        .map((name) => `/runner/${name}.cjs`)
        .concat('/runner/seal.node')
        .sort(),
    )
  })

  it('SBX-2 cannot be listed if the program is not an ELF file', async () => {
    const script = join(folder, 'node')
    await writeFile(script, '#!/bin/sh\nexec node "$@"\n'.padEnd(100))
    const init = { program: script, child: RUNNER_SCRIPT_DIRECTORY, seal: script }
    await expect(listV8RuntimeFiles(init)).rejects.toMatchObject({ code: 'sandbox/elf' })
  })

  it('SBX-4 reading corrupt ELF headers throws no error other than AskeeError', async () => {
    const { interpreter } = await readElfDependencies(process.execPath)
    const whole = await readFile(interpreter ?? process.execPath)
    const path = join(folder, 'damaged')
    const damage = fc.array(fc.tuple(fc.nat(1023), fc.nat(255)), { minLength: 1, maxLength: 8 })
    await fc.assert(
      fc.property(damage, fc.nat(whole.length), async (changes, length) => {
        const bytes = Buffer.from(whole.subarray(0, length))
        for (const [at, value] of changes) if (at < length) bytes[at] = value
        await writeFile(path, bytes)
        const error = await readElfDependencies(path).then(
          () => null,
          (thrown: unknown) => thrown,
        )
        expect(error === null || (error instanceof AskeeError && error.code === 'sandbox/elf')).toBe(true)
      }),
      { numRuns: 200 },
    )
  })
})
