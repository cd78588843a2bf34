import { registerHooks } from 'node:module'

type Edit = readonly [file: string, correct: string, faulty: string]

const COORDINATOR = 'packages/requester/src/coordinator'
const CPU_SHARE = 'packages/requester/src/referee/cpu-share.ts'

/** Faults that were once released, and three that a review has tried, each as edits of today's source. They are the fuzzer's controls. */
export const KNOWN_FAULTS: Readonly<Record<string, readonly Edit[]>> = {
  'false-failures': [
    [`${COORDINATOR}/leases/failures.ts`, 'if (failures === null) return false', 'return false'],
    [`${COORDINATOR}/leases/failures.ts`, "classifyFailure(code) !== 'time' ||", 'true ||'],
    [
      `${COORDINATOR}/verification/rules/failure.ts`,
      'const reports:',
      `const failed = Object.values(task.attempts.tried).filter(({ failures }) => failures >= 4)
      if (task.leases.length === 0 && failed.length >= 2 * state.config.f + 3)
        return { kind: 'undecidable', reason: describeFailure(failure) }
      const reports:`,
    ],
  ],
  'recalled-audits': [
    [`${COORDINATOR}/placement/rebalance.ts`, 'if (lease.isDrawn && node?.present &&', 'if (false &&'],
    [`${COORDINATOR}/verification/arbiters/referee.ts`, '(isUnverified && lease.isAuditor)', 'false'],
    [`${COORDINATOR}/confidence.ts`, 'Math.min(2, missedDraws + failedDraws)', '0'],
  ],
  'lost-backup': [
    [
      `${COORDINATOR}/verification/rules/auditor.ts`,
      "name: 'no-auditor',",
      "when: ({ stages }) => stages.live.length > 0, outcome: waitFor('auditor') }, {",
    ],
  ],
  'slow-backups': [
    [
      `${COORDINATOR}/leases/lateness.ts`,
      'return (running.length > 0 ?',
      'return false && (running.length > 0 ?',
    ],
    [`${COORDINATOR}/leases/slots.ts`, 'slots <= usual + verified ||', 'true ||'],
    [
      `${COORDINATOR}/placement/filters.ts`,
      'const stalled = countStalled(ctx.state, task)',
      'const stalled = 0',
    ],
    [
      `${COORDINATOR}/placement/backups.ts`,
      'if (slow === undefined ||',
      'if (slow === undefined || live.length - running.length >= 2 ||',
    ],
  ],
  'load-makes-load': [
    [
      'packages/compute-protocol/src/adaptive-timeout.ts',
      'const timeout = this.#current',
      'const timeout = this.#minimum',
    ],
    ['packages/requester/src/protocol/effect-sender.ts', "if (code === 'mesh/timeout')", 'if (false)'],
    [`${COORDINATOR}/liveness.ts`, 'allowances.get(node)?.time ?? 0', '0'],
    [`${COORDINATOR}/liveness.ts`, 'state.unresponsive.add(node)', '{}'],
    [`${COORDINATOR}/liveness.ts`, "delivery === 'sending' ? ALLOWANCE", 'false ? ALLOWANCE'],
  ],
  'finished-task-runs-again': [
    [
      'packages/worker/src/execution/lease-runner.ts',
      'if (run.isLeased) await commit',
      'if (run.isLeased && !run.signal.aborted) await commit',
    ],
    [
      'packages/worker/src/leases/machine.ts',
      'if (lease !== undefined) finish(',
      'if (lease !== undefined && isActive(lease)) finish(',
    ],
  ],
  'large-task-idles-slots': [
    [
      'packages/worker/src/execution/scheduler.ts',
      'expected(lease) <= free',
      'Math.max(expected(lease), ...state.live.values().filter(isQueued).map(expected)) <= free',
    ],
  ],
  'closed-tab-is-awaited': [
    ['packages/worker/src/protocol/offer-service.ts', 'hasWorkBuffer(init) ||', 'true ||'],
  ],
  'one-vote-suffices': [
    [
      `${COORDINATOR}/verification/rules/task.ts`,
      'hasQuorum = leading.length > config.f',
      'hasQuorum = leading.length > 0',
    ],
    // The fuzzer must notice it without the coordinator's own check.
    [`${COORDINATOR}/invariants.ts`, 'task.witnesses.length <= state.config.f', 'false'],
  ],
  'no-audits': [
    [
      `${COORDINATOR}/verification/audits.ts`,
      'const { config, referee, plan } = state',
      'return\nconst { config, referee, plan } = state',
    ],
  ],
  'one-lease-for-each-volunteer': [
    [`${COORDINATOR}/leases/slots.ts`, 'Math.max(window, buffers?.get(id) ?? 0)', '1'],
  ],
  'audits-queue-on-one-cpu': [
    [CPU_SHARE, 'Math.min(this.#cpus,', 'Math.min(1,'],
    [`${COORDINATOR}/verification/repetitions.ts`, '!isOwnNode(node)', 'true'],
  ],
  'short-job-waits-for-referee': [
    [CPU_SHARE, '[[campaign, runs], ...this.#jobs]', '[...this.#jobs, [campaign, runs]]'],
    [CPU_SHARE, 'a.rank - b.rank', '0'],
    [CPU_SHARE, 'this.#endTurn()', '{}'],
  ],
  'faulty-host-returns': [
    [`${COORDINATOR}/verification/review.ts`, 'site === undefined || isFaultySite', 'true || isFaultySite'],
  ],
  'successor-is-not-accused': [
    [`${COORDINATOR}/verification/decision.ts`, 'predecessors?.includes(lease.node)', 'false'],
  ],
  'wait-without-reason': [[`${COORDINATOR}/waits/explain.ts`, "ofLeases ?? 'next-step'", "'next-step'"]],
  'job-submitted-twice': [
    ['packages/requester/src/requester.ts', 'createOnce(request.idempotencyKey', 'createOnce(undefined'],
  ],
  'anyone-is-admitted': [
    ['packages/requester/src/admission/registry.ts', 'switch (mode) {', "switch ('anyone') {"],
  ],
  'removal-is-ignored': [
    ['packages/requester/src/admission/member.ts', "record?.decision === 'approved' ?", 'record?.decision ?'],
  ],
  'purpose-is-gossiped': [['packages/requester/src/protocol/announcer.ts', 'isPrivate() ?', 'false ?']],
  'any-input-is-served': [
    ['packages/requester/src/transfers/campaign-blocks.ts', 'campaign.inputs[task] === digest', 'true'],
  ],
}

/** CI runs the seeds from 1 to this one. They draw every kind of scenario except `collusion`. */
export const CI_SEEDS = 40

/** Applies a known fault's edits to the modules that this process loads from now on. No file changes. */
export function putBack(name: string): void {
  const edits = KNOWN_FAULTS[name]
  if (edits === undefined) throw new RangeError(`expected one of ${Object.keys(KNOWN_FAULTS).join(', ')}`)
  registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      const own = edits.filter(([file]) => url.endsWith(`/${file}`))
      if (own.length === 0) return loaded
      let source = Buffer.from(loaded.source as Uint8Array).toString()
      for (const [file, correct, faulty] of own) {
        if (!source.includes(correct)) throw new Error(`${file} no longer contains: ${correct}`)
        source = source.replace(correct, faulty)
      }
      return { ...loaded, source }
    },
  })
}
