import { dirname, join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { chooseExecutor, type Executor, locateNativeBinaries } from '../src/index.ts'
import {
  buildExecutionRequest,
  buildTaskFromInstructions,
  executeToOutcome,
  formatOutcome,
} from '../src/testing/index.ts'
import { testComponents } from './quiet-logger.ts'
import { encodeFrameAsHex, removeFakeWardens, writeFakeWarden } from './support/fake-warden.ts'
import { encodeFrame } from './support/frames.ts'
import { locateWardenForV8 } from './support/locate-v8.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const MISSING = { missing: 'nothing was built' }
let executor: Executor | undefined
afterEach(async () => {
  vi.unstubAllEnvs()
  await executor?.stop()
  await removeFakeWardens()
})

describe('executor selection', () => {
  it('SBX-3 falls back to the portable executor, with a reason, if the native binaries are missing', async () => {
    executor = chooseExecutor(testComponents, { policy: 'best', native: MISSING })
    await expect(
      executor.execute(buildExecutionRequest(await buildTaskFromInstructions(''))),
    ).rejects.toMatchObject({
      code: 'sandbox/stopped',
    })
    await executor.start()
    expect(executor.describe()).toMatchObject({
      name: 'portable',
      tier: 'process',
      reason: expect.stringContaining('nothing was built'),
    })
    expect(formatOutcome(await executeToOutcome(executor, await buildTaskFromInstructions('')))).toMatch(
      /^ null \d+$/,
    )
  })

  it('GOV-10 the check fails once the program that runs tasks is gone', async () => {
    executor = chooseExecutor(testComponents, { policy: 'portable' })
    await executor.start()
    await executor.check?.()
    await executor.stop()
    const { execPath } = process
    process.execPath = join(dirname(execPath), 'removed')
    await executor.start().finally(() => Object.assign(process, { execPath }))
    await expect(executor.check?.()).rejects.toMatchObject({ code: 'sandbox/start' })
  })

  it.skipIf(process.platform === 'win32')(
    'SBX-3 falls back to the portable executor and names the missing containment layer',
    async () => {
      const layers = [{ name: 'user-namespace', state: 'missing', detail: 'forbidden here' }]
      const report = encodeFrameAsHex('report', JSON.stringify({ tier: 'process', layers }))
      const hello = encodeFrameAsHex(
        'runner',
        encodeFrame('hello', Buffer.from('\u0001\u0000wasmtime 1.2.3')),
      )
      const warden = await writeFakeWarden(`say('${report}${hello}')`)
      executor = chooseExecutor(testComponents, { policy: 'best', native: { warden, runner: '/nowhere' } })
      await executor.start()
      expect(executor.describe().reason).toContain('user-namespace (forbidden here)')
      expect(executor.describe().name).toBe('portable')
    },
  )

  it.skipIf(process.platform === 'win32')(
    'SBX-3 still uses the warden if it enforces seccomp but lacks namespaces',
    async () => {
      const layers = [
        { name: 'user-namespace', state: 'missing', detail: 'forbidden here' },
        { name: 'seccomp', state: 'enforced', detail: '' },
      ]
      const report = encodeFrameAsHex('report', JSON.stringify({ tier: 'process', layers }))
      const hello = encodeFrameAsHex(
        'runner',
        encodeFrame('hello', Buffer.from('\u0001\u0000wasmtime 1.2.3')),
      )
      const warden = await writeFakeWarden(`say('${report}${hello}')`)
      executor = chooseExecutor(testComponents, { policy: 'best', native: { warden, runner: '/nowhere' } })
      await executor.start()
      expect(executor.describe()).toMatchObject({ name: 'native', tier: 'process' })
    },
  )

  it.skipIf(process.platform !== 'linux' || 'missing' in locateNativeBinaries())(
    'GOV-7 reports why the cgroup named in ASKEE_CGROUP cannot be used',
    async () => {
      vi.stubEnv('ASKEE_CGROUP', '/nowhere/askee')
      executor = chooseExecutor(testComponents, { policy: 'native' })
      await executor.start()
      const reason = { state: 'missing', detail: expect.stringContaining('/nowhere/askee') }
      for (const name of ['cgroup-cpu', 'cgroup-idle']) {
        expect(executor.describe().report).toContainEqual({ name, ...reason })
      }
    },
  )

  it.skipIf('missing' in locateNativeBinaries())(
    'SBX-3 a line break in an environment variable cannot inject a policy line',
    async () => {
      vi.stubEnv('ASKEE_CGROUP', '/nowhere\ntier process')
      executor = chooseExecutor(testComponents, { policy: 'native' })
      await expect(executor.start()).rejects.toMatchObject({
        code: 'sandbox/policy',
        message: expect.stringContaining('without line breaks'),
      })
    },
  )

  it('SBX-3 fails to start if the native executor is required but its binaries are missing', async () => {
    const own = chooseExecutor(testComponents, { policy: 'native', native: MISSING })
    await expect(own.start()).rejects.toMatchObject({ code: 'sandbox/native-missing' })
  })

  it('SBX-3 gives the configured policy as the reason for using the portable executor', async () => {
    executor = chooseExecutor(testComponents, { policy: 'portable' })
    await executor.start()
    expect(executor.describe()).toMatchObject({ name: 'portable', reason: 'portable was asked for' })
    const missing = executor.describe().report?.filter((layer) => layer.state === 'missing')
    expect(missing?.map(({ name }) => name)).toEqual(['kernel isolation'])
  })

  it('SBX-3 falls back to unsandboxed V8, with a reason, if V8 cannot be sandboxed', async () => {
    executor = chooseExecutor(testComponents, { policy: 'v8', native: MISSING })
    await executor.start()
    expect(executor.describe()).toMatchObject({
      name: 'portable',
      engine: 'v8',
      tier: 'process',
      reason: expect.stringContaining('nothing was built'),
    })
    await executor.stop()
    const warden = await writeFakeWarden('')
    executor = chooseExecutor(testComponents, { policy: 'v8', native: { warden, runner: '/nowhere' } })
    await executor.start()
    expect(executor.describe()).toMatchObject({ name: 'portable', reason: expect.stringContaining('seal') })
  })

  it.skipIf('missing' in locateWardenForV8())(
    'SBX-3 selects V8 under the warden if it can be sandboxed',
    async () => {
      const stopRaising = raiseSandboxPriority()
      executor = chooseExecutor(testComponents, { policy: 'v8' })
      await executor.start()
      expect(executor.describe()).toMatchObject({ name: 'v8', engine: 'v8', tier: 'contained' })
      expect(executor.describe().reason).toBeUndefined()
      expect(formatOutcome(await executeToOutcome(executor, await buildTaskFromInstructions('')))).toMatch(
        /^ null \d+$/,
      )
      stopRaising()
    },
  )

  it.skipIf('missing' in locateWardenForV8())(
    'SBX-3 selects V8 under the warden if wasmtime was not built',
    async () => {
      const stopRaising = raiseSandboxPriority()
      const { warden } = locateWardenForV8() as { warden: string }
      const native = { missing: 'wasmtime was not built', wardenAlone: warden }
      executor = chooseExecutor(testComponents, { policy: 'best', native })
      await executor.start()
      expect(executor.describe()).toMatchObject({ name: 'v8', tier: 'contained' })
      stopRaising()
      const demanded = chooseExecutor(testComponents, { policy: 'native', native })
      await expect(demanded.start()).rejects.toMatchObject({ code: 'sandbox/native-missing' })
    },
  )

  it.skipIf(process.platform === 'win32')(
    'SBX-3 finds a warden that was built without wasmtime',
    async () => {
      const folder = dirname(await writeFakeWarden(''))
      expect(locateNativeBinaries({ ASKEE_NATIVE_DIR: folder })).toEqual({
        missing: expect.stringContaining('npm run build:native'),
        wardenAlone: join(folder, 'askee-warden'),
      })
    },
  )

  it('SBX-3 searches only ASKEE_NATIVE_DIR if it is set', () => {
    expect(locateNativeBinaries({ ASKEE_NATIVE_DIR: '/no/such/folder' })).toMatchObject({
      missing: expect.stringContaining('/no/such/folder'),
    })
  })
})
