import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { resolve } from 'node:path'
import { AskeeError } from '@askee/core'
import { writeDurably } from '@askee/store'
import { NETWORK_VARIABLES } from '../../background/owner.ts'
import { usageError } from '../../exit.ts'
import { printNote } from '../../terminal/output.ts'
import { type ServeOptions, serverPath } from './settings.ts'

export const SERVICE_NAME = 'askee-server'
const UNIT_FILE = `/etc/systemd/system/${SERVICE_NAME}.service`

/** @throws AskeeError `cli/usage` */
export function assertCanInstallService(options: ServeOptions): void {
  if (!existsSync('/run/systemd/system'))
    throw usageError(
      '--install-service needs systemd. Omit it, and have your service manager run: askee serve',
    )
  if (process.geteuid?.() === 0 && (process.env.SUDO_USER ?? 'root') !== 'root')
    throw usageError(
      'run this without sudo, as the user that you will name with --host. It calls sudo itself',
    )
  if (existsSync(UNIT_FILE) && !readFileSync(UNIT_FILE, 'utf8').includes(dataOption(options)))
    throw usageError(`${UNIT_FILE} runs a server with another data directory. Remove that service first`)
}

/** Installs the service for the current user and stops it if it runs. @throws AskeeError `server/service` */
export function installService(options: ServeOptions): void {
  // A proxy's URL may contain a password, so these variables go into a private file and not into the unit.
  const variables = Object.entries(process.env).filter(([name]) => NETWORK_VARIABLES.test(name))
  const lines = variables.map(([name, value = '']) => `${name}="${value.replace(/["\\$`]/g, '\\$&')}"\n`)
  writeDurably(serverPath(options, 'environment'), Buffer.from(lines.join('')))
  const draft = serverPath(options, `${SERVICE_NAME}.service`)
  writeDurably(draft, Buffer.from(renderUnit(options)))
  printNote(`Installing ${UNIT_FILE}`)
  runAsRoot('install', '-m', '644', draft, UNIT_FILE)
  runAsRoot('systemctl', 'daemon-reload')
  runAsRoot('systemctl', 'stop', SERVICE_NAME)
}

export function startService(): void {
  runAsRoot('systemctl', 'enable', '--now', SERVICE_NAME)
}

export function isServiceActive(): boolean {
  return spawnSync('systemctl', ['is-active', '--quiet', SERVICE_NAME]).status === 0
}

function renderUnit(options: ServeOptions): string {
  return `# Written by askee serve --install-service. Override it with: systemctl edit ${SERVICE_NAME}
[Unit]
Description=Askee project server
After=network-online.target
Wants=network-online.target

[Service]
User=${userInfo().username}
ExecStart=${quote(resolve(process.argv[1] ?? ''))} serve ${dataOption(options)}
EnvironmentFile=${serverPath(options, 'environment').replaceAll('%', '%%')}
AmbientCapabilities=${options.behindProxy === undefined ? 'CAP_NET_BIND_SERVICE' : ''}
NoNewPrivileges=yes
LimitNOFILE=524288
# The agent saves its running tasks before it exits, so only it gets the signal.
KillMode=mixed
TimeoutStopSec=300
# A task that runs out of memory must not stop the service.
OOMPolicy=continue
Restart=on-failure
RestartSec=10

[Install]
WantedBy=multi-user.target
`
}

function dataOption({ data }: ServeOptions): string {
  return `--data ${quote(resolve(data)).replaceAll('$', '$$$$')}`
}

/** systemd reads C-style escapes inside double quotes, and expands `%`. */
function quote(word: string): string {
  return JSON.stringify(word).replaceAll('%', '%%')
}

function runAsRoot(...command: string[]): void {
  const [program = '', ...args] = process.geteuid?.() === 0 ? command : ['sudo', ...command]
  const { status, error } = spawnSync(program, args, { stdio: ['inherit', process.stderr, 'inherit'] })
  if (status !== 0)
    throw new AskeeError(
      'server/service',
      `${program} ${args.join(' ')} failed: ${error?.message ?? `exit code ${status}`}`,
    )
}
