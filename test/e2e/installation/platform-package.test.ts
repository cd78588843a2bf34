import { execFile } from 'node:child_process'
import {
  appendFileSync,
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createNativeExecutor, locateNativeBinaries } from '../../../packages/sandbox/src/index.ts'
import {
  buildManuallyMeteredTask,
  executeToOutcome,
  formatOutcome,
} from '../../../packages/sandbox/src/testing/index.ts'
import { testComponents } from '../../../packages/sandbox/test/quiet-logger.ts'

const run = promisify(execFile)
const PACK = fileURLToPath(new URL('../../../scripts/pack-native.ts', import.meta.url))
const NAME = `@askee/native-${process.platform}-${process.arch}`
const TIMEOUT = 240_000
const built = locateNativeBinaries({})

describe.skipIf('missing' in built)('the optional platform package', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-shipped-'))
  const installed = join(folder, 'node_modules', NAME)
  const places = { built: join(folder, 'nothing-built'), shippedBeside: join(folder, 'agent.js') }
  let tarball = ''

  beforeAll(async () => {
    if ('missing' in built) return
    // Pack a copy, because another build may be running.
    const from = join(folder, 'built')
    mkdirSync(from)
    const seal = process.platform === 'linux' ? [join(dirname(built.warden), 'libaskee_seal.so')] : []
    for (const path of [built.warden, built.runner, ...seal])
      cpSync(path, join(from, path.split(/[\\/]/).at(-1)!))
    const { stdout } = await run(process.execPath, [PACK, '--from', from, '--out', folder])
    tarball = stdout.trim()
    writeFileSync(join(folder, 'package.json'), '{ "name": "somebody", "private": true }\n')
  }, TIMEOUT)
  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  async function install(): Promise<void> {
    rmSync(join(folder, 'node_modules'), { recursive: true, force: true })
    const args = ['install', '--offline', '--no-audit', '--no-fund', '--no-package-lock', tarball]
    await run('npm', args, { cwd: folder, shell: process.platform === 'win32' })
  }

  it(
    'SBX-1 can be packed, installed with npm, located and used to sandbox a task',
    async () => {
      expect(locateNativeBinaries({}, places)).toEqual({ missing: expect.stringContaining(NAME) })
      await install()
      const binaries = locateNativeBinaries({}, places)
      if ('missing' in binaries) throw new Error(binaries.missing)
      expect(dirname(binaries.warden)).toBe(join(installed, 'bin'))
      expect(readFileSync(join(installed, 'LICENSE-THIRD-PARTY'), 'utf8')).toMatch(/^regalloc2 \d/m)
      const executor = createNativeExecutor(testComponents, { binaries, spares: 0, startTimeout: TIMEOUT })
      await executor.start()
      try {
        expect(executor.describe().engine).toBe('wasmtime')
        const module = await buildManuallyMeteredTask('')
        expect(formatOutcome(await executeToOutcome(executor, module))).toMatch(/^[0-9a-f]* null \d+$/)
      } finally {
        await executor.stop()
      }
    },
    TIMEOUT,
  )

  it(
    'SBX-3 is rejected, with a reason, if it is corrupt, incomplete or of another version',
    async () => {
      await install()
      const manifest = join(installed, 'askee-native.json')
      const intact = readFileSync(manifest, 'utf8')
      const seen = () => (locateNativeBinaries({}, places) as { missing: string }).missing
      writeFileSync(manifest, intact.replace(/"version": "[^"]*"/, '"version": "0.0.1"'))
      expect(seen()).toMatch(/version 0\.0\.1, expected/)
      writeFileSync(manifest, '{}')
      expect(seen()).toMatch(/no digests/)
      writeFileSync(manifest, intact)
      expect(locateNativeBinaries({}, places)).toHaveProperty('runner')
      const seal = join(installed, 'bin', 'libaskee_seal.so')
      if (process.platform === 'linux') {
        appendFileSync(seal, 'x')
        expect(seen()).toMatch(/is damaged: libaskee_seal\.so/)
        await install()
      }
      const runner = join(installed, 'bin', (built as { runner: string }).runner.split(/[\\/]/).at(-1)!)
      chmodSync(runner, 0o755)
      appendFileSync(runner, 'x')
      expect(seen()).toMatch(/is damaged/)
      rmSync(runner)
      expect(seen()).toMatch(/cannot be read/)
    },
    TIMEOUT,
  )

  it('SBX-1 is used only if there is no local build', () => {
    expect(
      locateNativeBinaries({}, { ...places, built: dirname((built as { warden: string }).warden) }),
    ).toEqual(built)
  })

  it('SBX-1 cannot be packed from binaries that do not run on its platform', async () => {
    const elsewhere = process.platform === 'linux' && process.arch === 'x64' ? 'linux-arm64' : 'linux-x64'
    await expect(
      run(process.execPath, [
        PACK,
        '--platform',
        elsewhere,
        '--from',
        join(folder, 'built'),
        '--out',
        folder,
      ]),
    ).rejects.toThrow(/is not for/)
    const dynamic = join(folder, 'dynamic')
    mkdirSync(dynamic)
    for (const name of ['askee-warden', 'askee-runner']) cpSync(process.execPath, join(dynamic, name))
    if (process.platform !== 'linux') return
    await expect(run(process.execPath, [PACK, '--from', dynamic, '--out', folder])).rejects.toThrow(
      /linked dynamically/,
    )
  })
})
