import type { ControlClient } from '@askee/client'

/** The exit code for a wrong command line, as with `askee`. */
export const USAGE_EXIT_CODE = 2

const WITH_VALUE = ['--data', '--bootstrap']
const FLAGS = /^--(?:hidden|quit|keep-agent|stop-agent|self-test=.+|)$/
/** Electron reads Chromium's switches from the same command line, and cannot list them. These are the usual families. */
const CHROMIUM_SWITCHES =
  /^--(?:(?:enable|disable|force|use|ignore|ozone|wayland|gtk|proxy|remote-debugging|in-process)-|(?:no-sandbox|no-zygote|no-proxy-server|user-data-dir|password-store|js-flags|inspect|lang|display|class)\b)/
const USAGE =
  'The app takes an invitation link, --data FOLDER, --bootstrap ADDRESS, --hidden and --quit. Enter a relay or a STUN server in Settings.'

/** Returns the values of a repeatable option. */
export function listOptionValues(args: readonly string[], option: string): string[] {
  return args.filter((_, index) => args[index - 1] === option)
}

/** Returns why the app cannot obey its command line, or undefined if it can. */
export async function findOptionProblem(
  args: readonly string[],
  agent: Pick<ControlClient, 'status'>,
): Promise<string | undefined> {
  for (const [index, arg] of args.entries()) {
    // macOS and Windows add arguments with a single dash.
    if (!arg.startsWith('--') || FLAGS.test(arg) || CHROMIUM_SWITCHES.test(arg)) continue
    if (!WITH_VALUE.includes(arg)) return `Unknown option ${arg}. ${USAGE}`
    if (args[index + 1]?.startsWith('--') !== false) return `${arg} needs a value. ${USAGE}`
  }
  const wanted = listOptionValues(args, '--bootstrap')
  const running = wanted.length === 0 ? undefined : await agent.status(undefined, 0).catch(() => undefined)
  const used = running?.firstPeers.map(({ address }) => address)
  if (used === undefined || wanted.every((address) => used.includes(address))) return undefined
  return 'Askee is already running, so --bootstrap would have no effect. Quit Askee first, or enter the relay in Settings.'
}
