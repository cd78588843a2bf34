import { type Command, Option } from 'commander'
import { usageError } from '../exit.ts'

/** An agent on another machine. */
export interface RemoteHost {
  /** `server` or `user@server`, as ssh takes it. */
  readonly destination: string
  readonly port: string | undefined
  /** The agent's data directory on that machine, if it is not the default one. */
  readonly data: string | undefined
}

/** Neither the user nor the server may begin with a hyphen, because ssh would read it as an option. */
const HOST = /^(?:ssh:\/\/)?(\w[\w.@\\-]*@)?(?:(\w[\w.-]*)|\[([\da-f:.]+)\])(?::(\d{1,5}))?(?:\/|(\/.+))?$/i

/** The researcher's commands. Those that grant consent or handle keys always use this machine's agent. */
const REMOTE_COMMANDS: ReadonlySet<string> = new Set(
  'alarms announce invite jobs project record results run runtime status submit trust ui volunteers'.split(
    ' ',
  ),
)

/** Parses `[ssh://][user@]server[:port][/data/directory]`. @throws AskeeError `cli/usage` */
export function parseHost(text: string): RemoteHost {
  const [match, user = '', name, ipv6, port, data] = HOST.exec(text.trim()) ?? []
  if (match !== undefined) return { destination: `${user}${name ?? ipv6}`, port, data }
  throw usageError(
    `--host or ASKEE_HOST: expected user@server or ssh://user@server:port/data/directory, received "${text}"`,
  )
}

/** Adds `--host` to the researcher's commands. `ASKEE_HOST` is its default, unless an option selects a local agent. */
export function addHostOptions(program: Command): void {
  program.commands.filter((command) => REMOTE_COMMANDS.has(command.name())).forEach(addHostOption)
}

function addHostOption(command: Command): void {
  command.commands.forEach(addHostOption)
  if (!command.options.some(({ long }) => long === '--control')) return
  const help = 'use the agent at user@server, over ssh (also: ASKEE_HOST; askee help operators/server)'
  command.addOption(new Option('--host <address>', help).conflicts(['data', 'control']))
  command.hook('preAction', () => {
    const { host, data, control } = command.opts()
    if ((host ?? data ?? control) === undefined && process.env.ASKEE_HOST)
      command.setOptionValueWithSource('host', process.env.ASKEE_HOST, 'env')
  })
}
