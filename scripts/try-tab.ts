/**
 * `npm run tab`: starts a project on this machine, prints the address of its invitation page, and lets the tabs that agree count
 * primes. It listens only on 127.0.0.1, and removes its data when it ends.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DEFAULT_AGENT_INIT, startAgent } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { silentLogger, systemTimers } from '@askee/core'
import { DAY, MIB, MINUTE, SECOND } from '@askee/core/units'
import { WebServer } from '@askee/server'
import { loadModule, WORKLOADS, type Workload } from '@askee/workloads'
import { createSite } from '../apps/cli/src/commands/serve/site.ts'

const purpose = 'Count the primes below 100 million, to try Askee in a browser tab.'
const kind = 'scientific-compute'
const domain = 'demo.example'

const data = mkdtempSync(join(tmpdir(), 'askee-tab-'))
const agent = await startAgent({
  ...DEFAULT_AGENT_INIT,
  dataDirectory: data,
  listen: ['/ip4/127.0.0.1/tcp/0/ws'],
  network: 'local',
  localDiscovery: 'off',
  logLevel: 'error',
})
let isStopping = false
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    isStopping = true
  })
}

const client = createControlClient(agent.socket)
await client.createInvitation({ name: 'Your own demo', purpose, kinds: [kind], domain, validForMs: DAY })
const workload = WORKLOADS.get('primes') as Workload
const module = await client.putBlock(await loadModule(workload.moduleName))
const ranges = workload.plan('default').next().value as readonly Uint8Array[]
const inputs = await Promise.all(ranges.map((range) => client.putBlock(range)))
const resources = { fuel: '10000000000', memoryBytes: 64 * MIB, outputBytes: 4096, wallTimeMs: MINUTE }

const agentPort = Number(agent.mesh.addresses()[0]?.split('/')[4])
const site = createSite(client, { domain, data })
const port = await new WebServer({ isBehindProxy: true, agentPort, site, logger: silentLogger }).listen(
  0,
  '127.0.0.1',
)
console.log(`Open http://127.0.0.1:${port}/ and press "Help in this tab". Ctrl-C ends the demo.`)

for (let round = 1; !isStopping; round++) {
  // With f = 0, one tab is enough.
  const { id } = await client.submit({
    purpose,
    kind,
    module,
    inputs,
    resources,
    f: 0,
    deadlineMs: DAY,
    minReputation: 0,
  })
  while (!isStopping && (await client.campaign(id)).state === 'running') await systemTimers.sleep(SECOND)
  const accepted = (await client.campaign(id)).tasks.filter(({ state }) => state === 'accepted')
  console.log(`Round ${round}: ${accepted.length} of ${inputs.length} results accepted.`)
}
await agent.stop()
rmSync(data, { recursive: true, force: true })
process.exit()
