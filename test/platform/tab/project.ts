/** A researcher's side of the tests: a server, an invitation, and campaigns of Lua tasks. */
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { createCertificate, DOMAIN } from '../../../packages/server/test/support.ts'
import { ASKEE_BIN_PATH, askee, waitForCommandExit } from '../../fixtures/askee.ts'
import { AgentMeshFixture, type RunningAgent } from '../../fixtures/mesh.ts'

export const PURPOSE = 'Simulate how coral larvae drift between reefs.'
/** A random walk through a shared table. Its arguments are the seed and the millions of steps. */
const SCRIPT = `
local currents, x, sum = io.open('currents.bin', 'rb'):read(1 << 20), tonumber(arg[1]), 0.0
for _ = 1, tonumber(arg[2]) * 1000000 do
  x = (x * 1103515245 + 12345) & 0x7fffffff
  sum = sum + currents:byte(x % #currents + 1) / 7
end
print(x, string.format('%.17g', sum))`

export function createFixture(): AgentMeshFixture {
  const mesh = new AgentMeshFixture()
  onTestFinished(() => mesh.stop())
  return mesh
}

/** Starts `askee serve` on port 443. */
export function startServer(
  mesh: AgentMeshFixture,
  name = 'requester',
  ...options: string[]
): Promise<RunningAgent> {
  const pem = join(mesh.directory, 'server.pem')
  writeFileSync(pem, Object.values(createCertificate()).join(''))
  const serve = ['serve', '--domain', DOMAIN, '--tls-cert', pem, '--tls-key', pem]
  return mesh.start(name, [], options, undefined, serve)
}

/** The server's TCP addresses, for agents, which cannot resolve its domain. */
export function tcpAddresses({ addresses }: RunningAgent): string[] {
  return addresses.filter((address) => /^\/ip4\/.*\d\/p2p/.test(address))
}

export async function invite(
  { directory }: AgentMeshFixture,
  ...options: string[]
): Promise<{ url: string }> {
  const terms = ['--name', 'Reef Atlas', '--purpose', PURPOSE]
  const created = await askee([
    'invite',
    'create',
    '--data',
    join(directory, 'requester'),
    '--json',
    ...terms,
    ...options,
  ])
  expect(created.code, created.stderr).toBe(0)
  return JSON.parse(created.stdout)
}

/** Runs `askee run`, and compares every result with that of the native Lua. */
export function runLua(
  { directory }: AgentMeshFixture,
  { tasks = 1, millions = 1, f = 0, sharedBytes = 1_500_000 },
): Promise<void> {
  const cwd = mkdtempSync(join(directory, 'job-'))
  writeFileSync(join(cwd, 'drift.lua'), SCRIPT)
  writeFileSync(join(cwd, 'currents.bin'), Buffer.alloc(sharedBytes, 'The currents of the Coral Sea...'))
  const command = [
    ...['run', String(process.env.LUA_WASM), '--data', join(directory, 'requester'), '--output-dir', 'out'],
    ...['--f', String(f), ...(f === 0 ? ['--no-referee'] : []), '--sweep', `seed=1..${tasks}`],
    ...['--files', 'drift.lua', 'currents.bin', '--', 'drift.lua', '{seed}', String(millions)],
  ]
  const child = spawn(process.execPath, [ASKEE_BIN_PATH, ...command], { cwd })
  onTestFinished(() => void child.kill('SIGKILL'))
  return waitForCommandExit(child).then(({ code, stderr }) => {
    if (child.killed) return
    expect(code, stderr).toBe(0)
    const names = readdirSync(join(cwd, 'out')).filter((name) => name.endsWith('.out'))
    const native = Array.from({ length: tasks }, (_, index) =>
      execFileSync(String(process.env.LUA_NATIVE), ['drift.lua', `${index + 1}`, `${millions}`], {
        cwd,
        encoding: 'utf8',
      }),
    )
    expect(names.map((name) => readFileSync(join(cwd, 'out', name), 'utf8')).sort()).toEqual(native.sort())
  })
}
