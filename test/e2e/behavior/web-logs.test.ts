import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { gzipSync } from 'node:zlib'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import {
  generateOrdinaryDay,
  repeatVisit,
  toCombinedLog,
} from '../../../packages/behavior/test/access-logs.ts'
import { DAY } from '../../../packages/behavior/test/events.ts'
import { runAskeeInReusedProcess, startInterruptible, waitForCommandExit } from '../../fixtures/askee.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-web-logs-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))
const hasNginx = spawnSync('nginx', ['-v']).status === 0

function createLogFolder(name: string): { folder: string; watch: string[] } {
  const folder = join(directory, name)
  mkdirSync(folder)
  return { folder, watch: ['monitor', 'watch', folder, '--state', join(directory, `${name}.json`)] }
}

async function findFreePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

/** Sends bytes, and waits until the server closes the connection. Returns whether it could connect. */
function send(port: number, text: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1').on('error', () => resolve(false))
    socket.on('close', () => resolve(true)).resume()
    socket.write(text, 'latin1')
  })
}

/** Runs nginx until it has answered the requests. It answers logins as WordPress does, and logs them in two formats. */
async function serve(folder: string, requests: readonly string[]): Promise<void> {
  const port = await findFreePort()
  const configuration = join(directory, 'nginx.conf')
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (use) => `${use}_temp_path ${directory};`,
  )
  writeFileSync(
    configuration,
    `daemon off; master_process off; pid ${directory}/nginx.pid; events {}
    http {
      ${temporary.join(' ')}
      log_format json escape=json '{"time":"$time_iso8601","remote_addr":"$remote_addr","request":"$request","status":$status,"http_user_agent":"$http_user_agent"}';
      access_log ${folder}/access.log;
      access_log ${folder}/structured.log json;
      server {
        listen 127.0.0.1:${port};
        root ${folder};
        location = /wp-login.php { if ($http_x_password = right) { return 302 /wp-admin/; } return 200 'wrong'; }
      }
    }`,
  )
  const nginx = spawn('nginx', ['-e', join(folder, 'error.log'), '-c', configuration], { stdio: 'ignore' })
  const exited = once(nginx, 'exit')
  onTestFinished(() => void nginx.kill())
  for (const request of requests) await expect.poll(() => send(port, request)).toBe(true)
  nginx.kill('SIGQUIT')
  await exited
}

const login = (password: string): string =>
  `POST /wp-login.php HTTP/1.0\r\nx-password: ${password}\r\nuser-agent: "\\\xff\r\nauthorization: Basic ${btoa('a [b] "c:d')}\r\n\r\n`

describe('askee monitor watch, on access logs', () => {
  it.skipIf(!hasNginx)(
    'MON-4 reports password guessing in the logs of nginx, equally on each run',
    async () => {
      const { folder, watch } = createLogFolder('nginx')
      const [log, rotated] = [join(folder, 'access.log'), join(folder, 'access.log.1')]
      const garbage = ['\x16\x03\x01\x02\x00\r\n\r\n', 'GET /missing"\\ HTTP/1.0\r\n\r\n']
      await serve(folder, [...garbage, ...Array<string>(25).fill(login('wrong'))])
      expect((await runAskeeInReusedProcess([...watch, '--once'])).stdout).toContain('  25 failed logins')

      writeFileSync(join(folder, 'access.log.2.gz'), gzipSync(readFileSync(log)))
      rmSync(log)
      await serve(folder, Array<string>(5).fill(login('wrong')))
      renameSync(log, rotated)
      await serve(folder, [login('right')])
      const report = await runAskeeInReusedProcess([...watch, '--once'])
      expect(report).toMatchObject({ code: 0, stderr: 'skipped error.log: it is an error log\n' })
      expect(report.stdout.replace(/\d{4}-\d\d-\d\d \d\d:\d\d UTC/g, 'TIME').split('\n')).toEqual([
        ...['access.log', 'structured.log'].flatMap((source) => [
          `${source}: PASSWORD GUESSING (read 33 requests from TIME to TIME)`,
          '  30 failed logins at wp-login.php from TIME to TIME',
          '    From 1 address: 127.0.0.1 (30)',
          '    A PASSWORD MAY BE KNOWN: at TIME, 127.0.0.1 got the redirect that follows a successful login.',
          '  What to do: askee help operators/web-logs',
        ]),
        '',
      ])
      expect(await runAskeeInReusedProcess([...watch, '--once'])).toEqual(report)
    },
  )

  it('MON-4 reports nothing for an ordinary day, and then an attack as soon as it is logged', async () => {
    const { folder, watch } = createLogFolder('day')
    const now = Date.now()
    writeFileSync(join(folder, 'access.log.1'), toCombinedLog(generateOrdinaryDay(now - DAY, 1)))
    const { stdout } = await runAskeeInReusedProcess([...watch, '--once'])
    expect(stdout).toMatch(/^access\.log: no password guessing found \(read \d+ requests from .* UTC\)\n$/)

    const { child, signal } = startInterruptible([...watch, '--json'])
    const end = waitForCommandExit(child)
    const output = createInterface({ input: child.stdout! })
    await once(output, 'line')
    writeFileSync(join(directory, 'attack'), toCombinedLog(repeatVisit(20, now, 0)))
    renameSync(join(directory, 'attack'), join(folder, 'access.log'))
    expect(JSON.parse((await once(output, 'line'))[0])).toMatchObject({
      events: 20,
      sources: [{ guessing: [{ attempts: 20, isOver: false }] }],
    })
    signal('SIGTERM')
    expect((await end).code).toBe(0)
  })

  it('MON-4 states that nothing was checked if it skips every file', async () => {
    const { folder, watch } = createLogFolder('other')
    writeFileSync(join(folder, 'mail\u202e.log'), '')
    expect(await runAskeeInReusedProcess([...watch, '--once'])).toMatchObject({
      code: 0,
      stdout: 'no events\n',
      stderr: expect.stringMatching(/^skipped mail\\u\{202e\}\.log: it is empty\nNothing was checked/),
    })
  })
})
