/** The browser adapters and engines, apart from the page. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { silentLogger } from '@askee/core'
import { type SiteFile, WebServer } from '@askee/server'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { bundleForWorker } from '../../apps/tab/scripts/bundle.ts'
import { computeKnownAnswers, solveGeneratedModule } from '../../apps/tab/scripts/known-answers.ts'
import { assertEngineAgrees } from '../../apps/tab/src/sandbox/self-test.ts'
import { createLoopbackNode } from '../../packages/network/test/nodes.ts'
import { createJavaScriptCoreExecutor } from './javascriptcore.ts'
import { BROWSERS, type BrowserName, launchBrowser } from './launch.ts'

const MODULES = 1500
/** Firefox has one message for two traps. The runner then reports a fault, which is no vote. */
const UNCLEAR_TRAP = /RuntimeError: (index out of bounds|integer overflow)/

const relay = createLoopbackNode({ listen: ['/ip4/127.0.0.1/tcp/0/ws'], relayServer: 'on', dht: 'client' })
const server = new WebServer({ isBehindProxy: true, agentPort: 0, site, logger: silentLogger })
let port: number
let suites: string
let modules: string | undefined

async function site(name: string): Promise<SiteFile> {
  if (name === '/suites.js') return { name, content: suites }
  if (/^\/tab-[\w.-]+$/.test(name)) return { name: `apps/tab/build${name}` }
  if (name !== '/modules.json') return { name: 'index.html', content: '<!doctype html>' }
  modules ??= JSON.stringify(
    Array.from({ length: MODULES }, (_, seed) => solveGeneratedModule(seed, seed % 2 === 1)),
  )
  return { name, content: modules }
}

beforeAll(async () => {
  const alias = { vitest: resolve('apps/tab/test/browser/vitest.ts') }
  suites = (await bundleForWorker('apps/tab/test/browser/main.ts', alias)).code
  port = await server.listen(0, '127.0.0.1')
  await relay.start()
})
afterAll(async () => {
  server.close()
  await relay.stop()
})

/** Runs a suite of apps/tab/test/browser, and returns its failures. */
async function runSuite(browser: BrowserName, suite: string): Promise<string[]> {
  const page = await (await launchBrowser(browser)).newPage()
  await page.goto(`http://127.0.0.1:${port}/`)
  const results: Record<string, string | null> = await page.evaluate(`new Promise((resolve, reject) => {
    const worker = (globalThis.worker = new Worker('suites.js'))
    worker.onmessage = ({ data }) => resolve(data)
    worker.onerror = ({ message }) => reject(new Error(message))
    worker.postMessage(${JSON.stringify([suite, relay.addresses()[0]])})
  })`)
  const errors = Object.entries(results).flatMap(([name, error]) =>
    error === null ? [] : `${name}: ${error}`,
  )
  const failures = errors.filter((error) => browser !== 'Firefox' || !UNCLEAR_TRAP.test(error))
  const passed = Object.keys(results).length - errors.length
  console.log(
    `${browser}, ${suite}: ${passed} passed, ${errors.length - failures.length} unclear traps, ${failures.length} failed`,
  )
  for (const failure of failures) console.log(failure)
  expect(passed).toBeGreaterThan(0)
  return failures
}

describe.each(BROWSERS)('%s', (browser) => {
  it('SBX-5 passes the acceptance suite of executors', async () => {
    expect(await runSuite(browser, 'executor')).toEqual([])
  })

  it('NET-1 passes the acceptance suite of meshes', async () => {
    expect(await runSuite(browser, 'mesh')).toEqual([])
  })

  it('CON-2 stores blocks, rows and keys', async () => {
    expect(await runSuite(browser, 'storage')).toEqual([])
  })

  it(`WSM-1 gives Node's output, trap and fuel for ${MODULES} generated modules`, async () => {
    expect(await runSuite(browser, 'modules')).toEqual([])
  })
})

it('WSM-1 the self-test refuses JavaScriptCore, even if it could run modules with checkpoints', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-jsc-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const executor = createJavaScriptCoreExecutor(folder)
  // Control: the engine agrees on most modules.
  await assertEngineAgrees(executor, [{ ...solveGeneratedModule(1, false), mayFault: false }])
  const cases = await computeKnownAnswers()
  await expect(assertEngineAgrees(executor, cases)).rejects.toMatchObject({ code: 'tab/engine' })
  const plain = cases.filter(({ name }) => !name.includes('checkpoints'))
  await expect(assertEngineAgrees(executor, plain)).rejects.toThrow(/received \w{16} /)
})
