import { type ChildProcessByStdio, spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import type { Duplex, Readable, Writable } from 'node:stream'
import { AskeeError, systemClock, systemTimers } from '@askee/core'
import { EXIT_CODES } from '../exit.ts'
import { writeStderr } from '../terminal/output.ts'
import type { RemoteHost } from './host.ts'
import { GREETING, openSession } from './multiplex.ts'

/** Minimum interval between logins. Firewalls such as ufw block a client after six connections in 30 seconds. */
const LOGIN_INTERVAL_MS = 7000
const MAX_MESSAGE_LENGTH = 2000
const COMMAND_NOT_FOUND = 127
/** Without keepalive messages ssh would not notice that the laptop has left its network. */
const SSH_OPTIONS = [
  'ConnectTimeout=30',
  'ServerAliveInterval=10',
  'ClearAllForwardings=yes',
  'RemoteCommand=none',
  // As a master, this ssh would take the user's later sessions with it when it ends.
  'ControlMaster=no',
]
/** ssh keeps ignoring a signal that is ignored at its start. A session of its own would cost it the terminal for passwords. */
const IGNORING_SIGINT =
  'command -v ssh >/dev/null || { echo "ssh is not installed" >&2; exit 255; }; trap "" INT; exec ssh "$@"'

interface DialerOptions {
  /** Whether the login outlives a Ctrl-C that reaches this process's group. */
  readonly survivesInterrupt?: boolean
}

/** Connects to the remote agent's control socket, or to a loopback port. @throws AskeeError `client/unreachable`, `client/foreign-socket` */
export type RemoteDialer = (target: 'control' | number) => Promise<Duplex>

/** Logs in with the user's own ssh on first use, and again after the connection is lost. */
export function createSshDialer(host: RemoteHost, options: DialerOptions = {}): RemoteDialer {
  let login: Promise<RemoteDialer> | undefined
  let nextLoginAt = 0
  return async (target) => {
    login ??= systemTimers.sleep(Math.max(0, nextLoginAt - systemClock.monotonic())).then(() => {
      nextLoginAt = systemClock.monotonic() + LOGIN_INTERVAL_MS
      return logIn(host, options, () => {
        login = undefined
      })
    })
    return (await login)(target)
  }
}

function sshArguments({ destination, port, data }: RemoteHost): string[] {
  // The remote shell parses the command. Hexadecimal needs no quoting in any shell.
  const directory = data === undefined ? [] : [Buffer.from(data).toString('hex')]
  const options = [...SSH_OPTIONS, ...(port === undefined ? [] : [`Port=${port}`])]
  return [
    '-T',
    ...options.map((option) => `-o${option}`),
    '--',
    destination,
    'askee',
    'dial-stdio',
    ...directory,
  ]
}

function startSsh(
  host: RemoteHost,
  { survivesInterrupt }: DialerOptions,
): ChildProcessByStdio<Writable, Readable, Readable | null> {
  const wrapper = survivesInterrupt && process.platform !== 'win32' ? ['/bin/sh', '-c', IGNORING_SIGINT] : []
  const [program = '', ...args] = [...wrapper, 'ssh', ...sshArguments(host)]
  // ssh asks for the touch of a security key only if its standard error is a terminal.
  return process.stderr.isTTY
    ? spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    : spawn(program, args)
}

async function logIn(host: RemoteHost, options: DialerOptions, onClose: () => void): Promise<RemoteDialer> {
  const { destination } = host
  const unreachable = (text: string): AskeeError =>
    new AskeeError('client/unreachable', text, { host: destination })
  const ssh = startSsh(host, options)
  // A login may need the user to read a banner or to follow a link.
  ssh.stderr?.on('data', writeStderr)
  const kill = (): boolean => ssh.kill()
  process.once('exit', kill)
  await new Promise<void>((resolve, reject) => {
    let [output, messages] = ['', '']
    ssh.stderr?.on('data', (chunk) => {
      messages = `${messages}${chunk}`.slice(-MAX_MESSAGE_LENGTH)
    })
    ssh.once('error', ({ message }) => reject(unreachable(`--host needs OpenSSH's ssh command (${message})`)))
    ssh.once('close', (code) => {
      process.off('exit', kill)
      onClose()
      reject(unreachable(explainExit(destination, code, messages)))
    })
    ssh.stdout.on('data', function findGreeting(chunk: Buffer): void {
      output = output.slice(-GREETING.length) + chunk.toString('latin1')
      const at = output.indexOf(GREETING)
      if (at < 0) return
      ssh.stdout.off('data', findGreeting).pause()
      ssh.stdout.unshift(Buffer.from(output.slice(at + GREETING.length), 'latin1'))
      resolve()
    })
  })
  ssh.stderr?.off('data', writeStderr)
  const session = openSession(ssh.stdout, ssh.stdin)
  session.on('error', kill).once('close', kill)
  // Only open connections keep this process alive.
  for (const pipe of ssh.stdio) (pipe as Socket | null)?.unref()
  let openStreams = 0
  const lost = (): AskeeError => unreachable(`the connection to ${destination} was lost`)
  return (target) =>
    new Promise((resolve, reject) => {
      if (session.closed || session.destroyed) throw lost()
      const stream = session.request({ ':method': 'POST', ':path': `/${target}` })
      if (openStreams++ === 0) ssh.ref()
      stream.on('error', () => reject(lost()))
      stream.once('close', () => {
        if (--openStreams === 0) ssh.unref()
        reject(lost())
      })
      stream.once('response', (headers) => {
        if (headers[':status'] === 200) return resolve(stream)
        reject(explainRefusal(host, headers[':status']))
        stream.destroy()
      })
    })
}

function explainRefusal({ destination, data }: RemoteHost, status: number | undefined): AskeeError {
  const where = data ?? "that user's default data directory"
  const [code, text] =
    status === 403
      ? [
          'client/foreign-socket',
          `the control socket in ${where} is a link or belongs to another user: nothing was sent. Log in as the user who runs the agent.`,
        ]
      : ['client/unreachable', `no agent runs in ${where}. Start it there: askee serve`]
  return new AskeeError(code, `ssh reached ${destination}, but ${text}`, { host: destination })
}

function explainExit(destination: string, code: number | null, messages: string): string {
  if (code === COMMAND_NOT_FOUND)
    return `${destination} has no askee command on the PATH of non-interactive logins. Install it there, or link it into /usr/local/bin.`
  // On a terminal the user has seen the messages, and only the exit code is known here.
  if (messages === '' ? code === EXIT_CODES.usage : messages.includes("unknown command 'dial-stdio'"))
    return `Askee on ${destination} is too old for --host. Update it.`
  return `ssh to ${destination} failed: ${messages.replaceAll('\r', '').trim() || `exit code ${code}`}`
}
