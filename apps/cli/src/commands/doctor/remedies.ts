/** The remedy for layers that V8 cannot provide. */
const BY_WASMTIME =
  'not possible with V8; wasmtime has this layer: npm run build:native in the checkout builds it'

/** Remedies for missing containment layers, by prefix of the layer's name. The terms are those of docs/security/containment.md. */
const REMEDIES: readonly (readonly [string, string])[] = [
  [
    'kernel isolation',
    'build the native containment: install Rust (https://rustup.rs), then run npm run build in the checkout. If you installed the command, pack and install it again',
  ],
  [
    'cgroup-idle',
    'give tasks a cgroup that is a sibling of your programs\' cgroup and does not contain the agent, and name it in ASKEE_CGROUP (docs/security/containment.md, "The foreground wins")',
  ],
  ['cgroup-io', 'nothing to do: a task has no files, so it needs no disk limit'],
  [
    'cgroup-',
    'with cgroup v2, start the agent under the user manager with Delegate=yes (systemd-run --user -p Delegate=yes askee agent); without it the duty cycle and the memory watch are the fallback',
  ],
  [
    'user-namespace',
    'allow unprivileged user namespaces (on Ubuntu 24.04 and later by an AppArmor profile for the warden)',
  ],
  [
    'apparmor',
    'load installers/linux/apparmor/askee if the system has AppArmor; the other layers work without it',
  ],
  ['landlock', 'a kernel with Landlock (5.13 and later) that has it among its active security modules'],
  ['seccomp', 'a kernel with seccomp filters (CONFIG_SECCOMP_FILTER)'],
  ['no-new-code', BY_WASMTIME],
  ['compiling-apart', BY_WASMTIME],
  ['one-thread', BY_WASMTIME],
  ['no-clock', BY_WASMTIME],
  ['autogroup', 'nothing to do: the kernel allows one change in 100 ms, the next task tries again'],
]
const NAMESPACES = /-namespace$|^(empty|listed)-root$|^no-capabilities$|^host-name$|^process-limit$/

/** How to add a containment layer that an executor reports as missing. */
export function remedyFor(layer: string): string {
  const known = REMEDIES.find(([start]) => layer.startsWith(start))
  if (known !== undefined) return known[1]
  if (NAMESPACES.test(layer)) return 'it comes with user namespaces: allow unprivileged ones'
  return 'see docs/security/containment.md'
}
