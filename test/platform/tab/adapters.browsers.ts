/** The browser adapters and engines, apart from the page. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { silentLogger } from '@askee/core'
import { type SiteFile, WebServer } from '@askee/server'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { type WebSocket, WebSocketServer } from 'ws'
import { bundleForWorker } from '../../../apps/tab/scripts/bundle.ts'
import { computeKnownAnswers, solveGeneratedModule } from '../../../apps/tab/scripts/known-answers.ts'
import { assertEngineAgrees } from '../../../apps/tab/src/sandbox/self-test.ts'
import { createJavaScriptCoreExecutor } from './javascriptcore.ts'
import { BROWSERS, type BrowserName, launchBrowser } from './launch.ts'

const WORKER_HOST = 'apps/dashboard/src/invitation-page/tab/worker-host.ts'
const MODULES = 1500
/** Where an agent reports a trap, a tab may report a fault, which is no vote: its stack is smaller, or a message is unclear. */
const ALLOWED_FAULTS = {
  Chromium: /stack-overflow.*Maximum call stack/,
  Firefox: /stack-overflow.*too much recursion|RuntimeError: (index out of bounds|integer overflow)/,
}

/** Joins each two consecutive WebSockets. */
const joiner = new WebSocketServer({ host: '127.0.0.1', port: 0 })
let unpaired: WebSocket | undefined
joiner.on('connection', (socket) => {
  const other = unpaired
  unpaired = other === undefined ? socket : undefined
  if (other === undefined) return
  other.on('message', (data) => socket.send(data)).on('close', () => socket.close())
  socket.on('message', (data) => other.send(data)).on('close', () => other.close())
})
const server = new WebServer({ isBehindProxy: true, agentPort: 0, site, logger: silentLogger })
let port: number
let suites: string
let modules: string | undefined

async function site(name: string): Promise<SiteFile> {
  if (name === '/host.js')
    return {
      name,
      content: `${stripTypeScriptTypes(readFileSync(WORKER_HOST, 'utf8'))}; self.hostWorkers = hostWorkers`,
    }
  if (name === '/suites.js') return { name, content: suites }
  if (/^\/tab-[\w.-]+$/.test(name)) return { name: `apps/tab/build${name}` }
  if (name !== '/modules.json')
    return { name: 'index.html', content: '<!doctype html><script type="module" src="host.js"></script>' }
  modules ??= JSON.stringify(
    Array.from({ length: MODULES }, (_, seed) => solveGeneratedModule(seed, seed % 2 === 1)),
  )
  return { name, content: modules }
}

beforeAll(async () => {
  const alias = {
    vitest: resolve('apps/tab/test/browser/vitest.ts'),
    '@libp2p/websockets': resolve('apps/tab/test/browser/websockets.ts'),
  }
  suites = (await bundleForWorker('apps/tab/test/browser/main.ts', alias)).code
  port = await server.listen(0, '127.0.0.1')
})
afterAll(() => {
  server.close()
  joiner.close()
})

/** Runs a suite of apps/tab/test/browser, and returns its failures. */
async function runSuite(browser: BrowserName, suite: string): Promise<string[]> {
  const page = await (await launchBrowser(browser)).newPage()
  await page.goto(`http://127.0.0.1:${port}/`)
  // With an IP address, the mesh would check that the port is free.
  const address = `/dns4/localhost/tcp/${(joiner.address() as AddressInfo).port}/ws`
  const results: Record<string, string | null> = await page.evaluate(`new Promise((resolve, reject) => {
    const worker = (globalThis.worker = new Worker('suites.js'))
    hostWorkers(worker)
    worker.onmessage = ({ data }) => data.type !== 'spawn' && resolve(data)
    worker.onerror = ({ message }) => reject(new Error(message))
    worker.postMessage(${JSON.stringify([suite, address])})
  })`)
  const errors = Object.entries(results).flatMap(([name, error]) =>
    error === null ? [] : `${name}: ${error}`,
  )
  const failures = errors.filter((error) => !ALLOWED_FAULTS[browser].test(error))
  const passed = Object.keys(results).length - errors.length
  console.log(
    `${browser}, ${suite}: ${passed} passed, ${errors.length - failures.length} faults instead of traps, ${failures.length} failed`,
  )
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
