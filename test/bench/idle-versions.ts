/**
 * `npx node test/bench/idle-versions.ts [--minutes N]`: runs the idle app of this checkout beside that of 0.6.0, each with one
 * project, with its window open and closed. Prints their CPU time and private memory.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { createControlClient } from '@askee/client'
import { MINUTE } from '@askee/core/units'
import { DesktopTestMachine } from '../fixtures/desktop/machine.ts'
import { waitForCondition } from '../fixtures/mesh.ts'
import {
  buildReleasedVersion,
  installReleasedDependencies,
  RELEASE_0_6_0,
  shareNativeSandbox,
} from '../fixtures/released.ts'
import { type AppUsage, BenchApp } from './desktop-app.ts'
import { formatMarkdownTable } from './documentation.ts'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))
const RELEASE = '0.6.0'
const SETTLE_MS = 1.5 * MINUTE

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '15' } } })
const minutes = Number(values.minutes)

/** Returns the root of the release, built with its window and its app. */
function buildReleasedApp(): string {
  const commit = RELEASE_0_6_0
  const version = buildReleasedVersion(commit)
  const root = join(version.main, '../../../..')
  const archive = ['-C', ROOT, 'archive', commit, 'docs', 'README.md', 'tsconfig.json']
  execFileSync('tar', ['-x', '-C', root], { input: execFileSync('git', archive, { maxBuffer: 2 ** 28 }) })
  for (const app of ['dashboard', 'desktop'])
    execFileSync(process.execPath, [`apps/${app}/scripts/build.ts`], { cwd: root })
  shareNativeSandbox(version)
  return root
}

/** The test machine has a home of its own, which hides the cache with the release's dependencies. */
function copyReleasedDependencies({ shared }: DesktopTestMachine): void {
  const source = installReleasedDependencies('0.6.0')
  if (!source.startsWith(homedir())) return
  const target = join(shared, 'home', relative(homedir(), source))
  mkdirSync(dirname(target), { recursive: true })
  execFileSync('cp', ['-a', source, target])
}

const roots = { 'this release': ROOT, [RELEASE]: buildReleasedApp() }
const machine = new DesktopTestMachine()
const projects: ChildProcess[] = []

/** Starts a project of the same version, and returns its invitation. */
async function startProject([node = '', ...askee]: readonly string[]): Promise<string> {
  const data = join(machine.shared, `project-${projects.length}`)
  const options = ['--data', data, '--network', 'local', '--no-mdns', '--lifeline', '--json']
  const child = spawn(node, [...askee, 'agent', ...options], { stdio: ['pipe', 'pipe', 'ignore'] })
  projects.push(child)
  const [ready] = await once(child.stdout, 'data')
  const client = createControlClient(JSON.parse(`${ready}`).socket)
  const { link } = await client.createInvitation({
    name: 'Reef Atlas',
    purpose: 'Mapping reefs',
    kinds: ['scientific-compute'],
  })
  return link
}

async function startVolunteer(root: string, window: 'open' | 'closed'): Promise<BenchApp> {
  const askee = [process.execPath, join(root, 'apps/cli/bin/askee.js')]
  const link = await startProject(askee)
  const app = new BenchApp(machine, [join(root, 'apps/desktop/build')], { askee })
  const { client, page } = app
  await app.waitForAgent()
  const { id } = await client.join(link)
  await client.agree(id, (await client.review(id, {})).textDigest)
  // The window first shows a notice, and then an address that carries its login. A change of the hash would cancel either.
  const isLoaded = 'location.protocol === "http:" && document.body.innerText !== ""'
  await waitForCondition('the window', async () => (await page.evaluate(isLoaded)) === true)
  await page.evaluate('location.hash = "now"')
  await waitForCondition('the screen Now', async () => (await page.text()).includes('Your computer waits'))
  if (window === 'open') return app
  await waitForCondition('no window', async () => (await page.evaluate('window.close(), 1')) === undefined)
  return app
}

try {
  await machine.waitUntilReady()
  copyReleasedDependencies(machine)
  // The first app on a new desktop fills the system's caches, and keeps more memory than the next.
  const first = await startVolunteer(ROOT, 'open')
  first.end()
  const runs: { readonly names: string[]; readonly app: BenchApp; readonly samples: AppUsage[] }[] = []
  for (const window of ['closed', 'open'] as const)
    for (const [version, root] of Object.entries(roots))
      runs.push({ names: [window, version], app: await startVolunteer(root, window), samples: [] })
  for (let minute = 0; minute <= minutes; minute++) {
    await sleep(minute === 0 ? SETTLE_MS : MINUTE)
    console.error(`minute ${minute} of ${minutes}`)
    for (const { names, app, samples } of runs) {
      samples.push(app.usage())
      console.error(`  ${names.join(', ')}: ${samples.at(-1)?.summary}`)
    }
  }
  const rows = runs.map(({ names, samples }) => {
    const times = samples.slice(1).map(({ cpuTime }, index) => cpuTime - (samples[index]?.cpuTime ?? 0))
    const cpu = [mean(times), Math.max(...times)].map((time) => `${time.toFixed(0)} ms`)
    return [...names, ...cpu, `${mean(samples.map(({ memory }) => memory)).toFixed(1)} MiB`]
  })
  console.log(formatMarkdownTable([['window', 'app', 'CPU a minute', 'worst minute', 'memory'], ...rows]))
} finally {
  await Promise.all(projects.map((child) => child.kill() && once(child, 'exit')))
  await machine.stop()
}
// The connections to the pages would keep this process alive.
process.exit()

function mean(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0) / numbers.length
}
