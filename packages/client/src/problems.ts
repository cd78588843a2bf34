/** The causes for which a volunteer refuses or fails tasks. Both sides choose their texts by them (GOV-10). */

/** The first matching pattern gives an error code's cause. */
const CAUSES = {
  'disk-full': /^(blocks|file)\/disk-full$/,
  'storage-limit': /^blocks\/full$/,
  'disk-error':
    /^(file\/|store\/|blocks\/damaged$|compute\/(input|missing-block)$|fault\/(input|shared-data)$)/,
  'consent-storage': /^consent\/storage(-never)?$/,
  'consent-time': /^consent\/task-time$/,
  'consent-memory': /^consent\/task-memory$/,
  consent: /^consent\/(kind|purpose|limits|bandwidth)$/,
  sandbox: /^(fault\/(start|pass-thread)|sandbox\/(start|tier|policy|native-missing))$/,
  crash: /^fault\/(child-died|engine)$/,
  time: /^(fault\/wall-time|compute\/expired)$/,
  memory: /^fault\/host-memory$/,
  program: /^(wasm\/|fault\/(module|pass-time)$)/,
  'machine-memory': /^compute\/capability$/,
  browser: /^fault\/browser-limit$/,
  proofs: /^proofs\//,
  outdated: /^compute\/(needs|claims)$/,
  'project-outdated': /^compute\/project-outdated$/,
  clock:
    /^(compute\/future|consent\/not-yet-valid|(envelope|session)\/(future|stale)|keys\/(clock-skew|bundle-expired))$/,
  /** A refusal carries the other computer's code, so the texts of the key errors blame neither side. */
  'identity-revoked': /^keys\/identity-revoked$/,
  'key-exchange':
    /^keys\/(no-peer-key|unknown-key|(key-)?revoked|key-expired|not-started|bundle-.*|revocation-forged)$/,
  'key-store': /^keys\//,
  /** `compute/journal`: the project's disk is full or fails, which no volunteer can mend. */
  rejected: /^compute\/(reputation|excluded|enough-nodes|journal)$/,
  network: /^(mesh|session|envelope)\//,
} as const

/** `unknown`: the code has no text, and is shown as it is. */
export type ProblemCause = keyof typeof CAUSES | 'unknown'

export function classifyProblem(code: string): ProblemCause {
  return (
    (Object.keys(CAUSES) as (keyof typeof CAUSES)[]).find((cause) => CAUSES[cause].test(code)) ?? 'unknown'
  )
}
