import { readFileSync } from 'node:fs'
import { shellQuote } from '@askee/core'

/** The advice shown when the portable (pure JavaScript) executor cannot enforce a resource limit. */
const PORTABLE_LIMITS_REMEDY =
  process.platform === 'linux'
    ? 'mount /proc where the agent runs'
    : 'install Askee again with its optional packages: it needs koffi for the system calls'

/** The advice shown for containment layers that are unavailable when tasks run on V8. */
const V8_REMEDY =
  'not possible with V8; wasmtime has this layer: npm run build:native in the checkout builds it'

/** Remedies for missing containment layers, by prefix of the layer's name. docs/security/containment.md explains the layers. */
const REMEDIES: readonly (readonly [string, string])[] = [
  [
    'kernel isolation',
    'build the native containment: install Rust (https://rustup.rs), then run npm run build in the checkout. If you installed the command, pack and install it again',
  ],
  [
    'cgroup-idle',
    "give tasks a cgroup that is a sibling of your programs' cgroup and does not contain the agent, and name it in ASKEE_CGROUP (askee help security/containment#the-foreground-wins)",
  ],
  ['cgroup-io', 'nothing to do: a task has no files, so it needs no disk limit'],
  [
    'cgroup-',
    'with cgroup v2, start the agent under the user manager with Delegate=yes (systemd-run --user -p Delegate=yes askee agent); without it the duty cycle and the memory watch are the fallback',
  ],
  [
    'apparmor',
    'load installers/linux/apparmor/askee if the system has AppArmor; the other layers work without it',
  ],
  ['landlock', 'a kernel with Landlock (5.13 and later) that has it among its active security modules'],
  ['seccomp', 'a kernel with seccomp filters (CONFIG_SECCOMP_FILTER)'],
  ['no-new-code', V8_REMEDY],
  ['compiling-apart', V8_REMEDY],
  ['one-thread', V8_REMEDY],
  ['no-clock', V8_REMEDY],
  ['duty-cycle', PORTABLE_LIMITS_REMEDY],
  ['memory-watch', PORTABLE_LIMITS_REMEDY],
  ['freeze', PORTABLE_LIMITS_REMEDY],
  ['syscall-filter', 'nothing to do: this system has none'],
  ['autogroup', 'nothing to do: the kernel allows one change in 100 ms, the next task tries again'],
]
const NAMESPACES = /-namespaces?$|^(empty|listed)-root$|^no-capabilities$|^host-name$|^process-limit$/

export interface RemedyContext {
  /** Path of the warden; null if it is not installed. */
  readonly warden: string | null
  /** All missing layers. */
  readonly missing: readonly string[]
}

/** Returns instructions for enabling a containment layer that the executor reports as missing. */
export function missingLayerRemedy(layer: string, { warden, missing }: RemedyContext): string {
  if (warden !== null && layer === 'kernel isolation') {
    return 'the warden is installed, but not in use: the line "why" gives the reason'
  }
  const lacksNamespaces = missing.some((name) => name === 'user-namespace' || name.endsWith('-root'))
  if (warden !== null && lacksNamespaces && NAMESPACES.test(layer)) return userNamespaceRemedy(warden)
  return REMEDIES.find(([start]) => layer.startsWith(start))?.[1] ?? 'see askee help security/containment'
}

/** Returns the value of a kernel setting; null if this kernel does not have it. */
export type KernelSettingReader = (name: string) => string | null

const readSetting: KernelSettingReader = (name) => {
  try {
    return readFileSync(`/proc/sys/${name.replaceAll('.', '/')}`, 'latin1').trim()
  } catch {
    return null
  }
}

/**
 * Returns instructions for allowing the warden to create user namespaces, based on which setting forbids them.
 * @param warden the real path of the warden's executable
 */
export function userNamespaceRemedy(warden: string, read: KernelSettingReader = readSetting): string {
  const off = [
    ['user.max_user_namespaces', 10_000],
    ['kernel.unprivileged_userns_clone', 1],
  ].find(([name]) => read(String(name)) === '0')
  if (off !== undefined) {
    const setting = off.join('=')
    return `user namespaces are turned off. Turn them on, then restart the agent:\n    echo ${setting} | sudo tee /etc/sysctl.d/99-askee.conf && sudo sysctl --system`
  }
  if (read('kernel.apparmor_restrict_unprivileged_userns') === '1') {
    const profile = `abi <abi/4.0>, profile askee-local "${warden}" flags=(unconfined) { userns, }`
    return `AppArmor restricts user namespaces. Install Askee's .deb, or allow them for this warden, then restart the agent:\n    echo ${shellQuote(profile)} | sudo tee /etc/apparmor.d/askee-local && sudo apparmor_parser -r /etc/apparmor.d/askee-local`
  }
  return "user namespaces are forbidden here, probably by a container or by a service's RestrictNamespaces=. Allow them there, or run the agent outside of it"
}
