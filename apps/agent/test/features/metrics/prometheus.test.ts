import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { AgentMeshFixture, PORTABLE_AND_SILENT } from '../../../../../test/fixtures/mesh.ts'
import type { Agent } from '../../../src/index.ts'

const FILES = resolve('installers/monitoring')
const isMissing = ['prometheus', 'promtool'].some(
  (program) => spawnSync(program, ['--version']).error !== undefined,
)

const mesh = new AgentMeshFixture(PORTABLE_AND_SILENT)
const folder = mesh.directory
let agent: Agent
let prometheus: ChildProcess
let address = ''

/** Exposes the agent's metrics on a TCP port, because Prometheus cannot scrape a unix socket. */
const proxy = createServer((_, response) => {
  request({ socketPath: agent.socket, path: '/metrics' }, (metrics) => {
    response.setHeader('content-type', metrics.headers['content-type'] ?? '')
    metrics.pipe(response)
  }).end()
})

beforeAll(async () => {
  if (isMissing) return
  agent = await mesh.host('agent')
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const { port } = proxy.address() as AddressInfo
  const config = {
    global: { scrape_interval: '200ms', evaluation_interval: '200ms' },
    rule_files: [join(FILES, 'alerts.yml')],
    scrape_configs: [{ job_name: 'askee', static_configs: [{ targets: [`127.0.0.1:${port}`] }] }],
  }
  // JSON is valid YAML.
  writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config))
  prometheus = spawn(
    'prometheus',
    [
      `--config.file=${join(folder, 'prometheus.yml')}`,
      `--storage.tsdb.path=${join(folder, 'data')}`,
      '--web.listen-address=127.0.0.1:0',
    ],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  )
  // Prometheus chooses its own port, because one that was free a moment ago may be taken.
  const log = createInterface({ input: prometheus.stderr as Readable })
  address = await new Promise((tell) => {
    log.on('line', (line) => {
      const [, found] = /"Listening on" address=(\S+)/.exec(line) ?? []
      if (found !== undefined) tell(found)
    })
  })
})
afterAll(async () => {
  if (!isMissing) {
    prometheus.kill()
    await once(prometheus, 'exit')
    proxy.close()
  }
  await mesh.stop()
})

interface Answer {
  readonly data?: {
    readonly result?: readonly { readonly metric: { readonly __name__: string } }[]
    readonly groups?: readonly {
      readonly rules: readonly { readonly name: string; readonly health: string }[]
    }[]
  }
}

async function ask(path: string): Promise<Answer | undefined> {
  const response = await fetch(`http://${address}/api/v1/${path}`).catch(() => undefined)
  return response && ((await response.json()) as Answer)
}

const query = (expression: string): Promise<Answer | undefined> =>
  ask(`query?query=${encodeURIComponent(expression)}`)

describe.skipIf(isMissing)('a real Prometheus (Debian package prometheus)', () => {
  it.each(['check rules alerts.yml', 'test rules alerts.test.yml'])(
    'DSH-3 accepts the alert rules: %s',
    (call) => {
      const { status, stdout, stderr } = spawnSync('promtool', call.split(' '), {
        cwd: FILES,
        encoding: 'utf8',
      })
      expect([status, `${stdout}${stderr}`]).toEqual([0, expect.stringContaining('SUCCESS')])
    },
  )

  it('DSH-3 scrapes an agent and returns data for every dashboard query', async () => {
    const text = readFileSync(join(FILES, 'dashboard.json'), 'utf8')
    const { panels } = JSON.parse(text) as { panels: { targets: { expr: string }[] }[] }
    const asked = panels.flatMap(({ targets }) =>
      targets.map(({ expr }) => expr.replaceAll('$instance', '.*')),
    )
    expect(asked.length).toBeGreaterThan(20)
    const unanswered = async (): Promise<string[]> => {
      const counts = await Promise.all(
        asked.map(async (one) => (await query(one))?.data?.result?.length ?? 0),
      )
      return asked.filter((_, i) => counts[i] === 0)
    }
    await expect.poll(unanswered, { timeout: 60_000, interval: 200 }).toEqual([])
  })

  it('DSH-3 scrapes only documented metrics', async () => {
    const names = async () =>
      ((await query('group by (__name__) ({__name__=~"askee_.+"})'))?.data?.result ?? []).map(
        ({ metric }) => metric.__name__,
      )
    await expect.poll(async () => (await names()).length, { timeout: 60_000 }).toBeGreaterThan(25)
    const docs = readFileSync(resolve('docs/operators/server.md'), 'utf8')
    expect((await names()).filter((name) => !docs.includes(`\`${name}\``))).toEqual([])
  })

  it('DSH-3 evaluates every alert rule', async () => {
    const text = readFileSync(join(FILES, 'alerts.yml'), 'utf8')
    const names = [...text.matchAll(/- alert: (\w+)/g)].map(([, name]) => ({ name, health: 'ok' }))
    expect(names.length).toBeGreaterThan(5)
    const rules = async () => (await ask('rules'))?.data?.groups?.[0]?.rules
    await expect.poll(rules, { timeout: 60_000, interval: 200 }).toMatchObject(names)
  })
})
