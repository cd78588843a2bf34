import { execFile, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { connect } from '../../../apps/cli/src/api.ts'
import { ASKEE_BIN_PATH, runAskeeInReusedProcess } from '../../fixtures/askee.ts'
import { AgentMeshFixture, waitForCondition } from '../../fixtures/mesh.ts'
import { compileModules } from '../../fixtures/modules.ts'
import { PYTHON_TESTS_PATH } from '../../fixtures/python-tests.ts'

const SETTINGS = { purpose: 'tests', kind: 'scientific-compute', f: 0 } as const
const ORCID = 'https://orcid.org/0000-0002-1825-0097'
const AUTHOR = `A. Name <${ORCID}>`
/** More than a record's header lists. */
const TABLES = Array.from({ length: 120 }, (_, i) => `table-${String(i).padStart(3, '0')}.csv`)
const DISGUISED = 'photo\u202egnp.txt'

const mesh = new AgentMeshFixture()
const data = join(mesh.directory, 'requester')
const at = (name: string): string => join(mesh.directory, name)
const record = (...words: string[]) => runAskeeInReusedProcess(['record', 'survey', '--data', data, ...words])

describe('the listing of a record', () => {
  beforeAll(async () => {
    const volunteer = await mesh.host('volunteer')
    const { client } = await mesh.host('requester', volunteer.addresses)
    const { link } = await client.createInvitation({ purpose: SETTINGS.purpose, kinds: [SETTINGS.kind] })
    const { id: consent } = await volunteer.client.join(link)
    await volunteer.client.agree(consent, (await volunteer.client.review(consent, {})).textDigest)
    const modules = await compileModules(['prefix'])
    const { id } = await client.createJob()
    await client.addJobFile(id, 'program', 'prefix.wasm', new Blob([readFileSync(modules.path('prefix'))]))
    await modules.remove()
    for (const name of TABLES) await client.addJobFile(id, 'shared', name, new Blob([name]))
    await client.addJobFile(id, 'inputs', DISGUISED, new Blob(['12 corals']))
    await client.startJob(id, { ...SETTINGS, name: 'survey', args: ['table-000.csv'] })
    await waitForCondition('the job', async () => (await client.job(id)).state !== 'running')
  })
  afterAll(() => mesh.stop())

  it('CMP-25 askee record --dry-run prints the first names and their sizes, and writes nothing', async () => {
    const { code, stdout } = await record('--dry-run', '--output', at('dry.zip'))
    expect(code).toBe(0)
    expect(stdout).toMatch(/Shared files: 120 \(1\.56 kB\)\n +13 B {2}table-000\.csv\n/)
    expect(stdout).toMatch(/table-009\.csv\n +… and 110 more\n.*add --all.*Nothing was written/s)
    expect(stdout).toContain('photo\\u{202e}gnp.txt')
    expect(stdout).not.toContain('\u202e')
    expect(existsSync(at('dry.zip'))).toBe(false)
  })

  it.each([[['--dry-run']], [['--output', at('all.zip')]]])(
    'CMP-25 --all prints every name (%#)',
    async (words) => {
      const { stdout } = await record('--all', ...words)
      expect(stdout.match(/table-\d+\.csv/g)).toEqual(expect.arrayContaining(TABLES))
      expect(stdout).not.toMatch(/ more|--all/)
    },
  )

  it('CMP-25 askee record saves what its dry run has listed', async () => {
    const words = ['--json', '--author', AUTHOR, '--output', at('job.zip')]
    const listed = JSON.parse((await record('--dry-run', ...words)).stdout)
    expect(JSON.parse((await record(...words)).stdout)).toEqual({ ...listed, path: at('job.zip') })
    expect(listed).toMatchObject({ bytes: statSync(at('job.zip')).size, tasks: 1, warnings: [] })
    expect(readFileSync(at('job.zip'), 'latin1')).toContain(`"@id": "${ORCID}"`)
    expect((await record('--output', at('job.zip'))).stdout).toContain(`publishes:\n\n${listed.report}\n`)
  })

  it('CMP-25 TypeScript gets every name from a dry run, and the first from a saved record', async () => {
    const agent = await connect({ data })
    const output = at('typescript.zip')
    const listing = await agent.record('survey', { output, dryRun: true })
    const shared = listing.contents.find(({ kind }) => kind === 'shared')
    expect(shared?.entries).toEqual(TABLES.map((name) => ({ name, bytes: name.length })))
    expect(existsSync(output)).toBe(false)
    expect(await agent.record('survey', { output })).toMatchObject({ path: output, report: listing.report })
  })

  it.skipIf(spawnSync('python3', ['--version']).status !== 0)(
    'CMP-25 Python gets every name from a dry run, and logs the listing of a saved record',
    async () => {
      const code = `
import askee, os
listing = askee.record("survey", "python.zip", dry_run=True, data="requester")
shared = listing.contents["shared"]
print(isinstance(listing, askee.RecordListing), shared.count, shared.entries[-1].name, os.path.exists("python.zip"))
print(askee.record("survey", "python.zip", data="requester").stat().st_size == listing.bytes)
print(listing)`
      const env = {
        ...process.env,
        ASKEE_COMMAND: ASKEE_BIN_PATH,
        PYTHONPATH: join(PYTHON_TESTS_PATH, '../src'),
      }
      const options = { cwd: mesh.directory, env }
      const { stdout, stderr } = await promisify(execFile)('python3', ['-B', '-c', code], options)
      expect(stdout).toMatch(/^True 120 table-119\.csv False\nTrue\n.*Shared files: 120/s)
      expect(stderr).toMatch(/python\.zip publishes:\n.*Shared files: 120/s)
    },
  )
})
