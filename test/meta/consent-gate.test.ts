import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { listProjectFiles } from '../../scripts/test-names.ts'

/**
 * The only files that may run a task or store a peer's bytes (CON-1), each with the reason why it may. Only the worker's consent
 * gate does so for other nodes. The other files handle the user's own work, which needs no consent.
 */
const ALLOWED: readonly (readonly [call: RegExp, files: Readonly<Record<string, string>>])[] = [
  [
    /\bexecutor\??\.execute\(/,
    {
      'packages/worker/src/execution/gated-work.ts': 'the consent gate',
      'apps/cli/src/commands/programs/build-runner.ts': 'the test programs of the user’s own build',
      'apps/cli/src/simulate/reference.ts': 'reference results of a local simulation',
      'packages/jobs/src/run/local.ts': 'the user asked for a local run',
      'packages/jobs/src/run/executor.ts': 'a helper, whose callers are listed below',
      'packages/record/src/verify/replay.ts': 'the user asked to verify a record',
      'packages/requester/src/referee/checking.ts': 'the user’s own checker',
      'packages/requester/src/referee/referee.ts': 'the requester repeats its own task',
      'packages/compute-protocol/src/disputes/proof.ts': 'the requester replays a disputed task',
      'apps/agent/src/features/trust/proof-checker.ts':
        'a requester verifies a proof against its own volunteer (SECURITY.md)',
      'apps/cli/src/simulate/design/machine/main.ts': 'an executor decorator of the local simulation',
      'packages/sandbox/src/fastest-engine.ts': 'an executor that delegates to one of two engines',
      'apps/tab/src/sandbox/self-test.ts': 'built-in known answers, after the visitor has agreed',
      'apps/cli/src/commands/profile/speed.ts': 'a built-in benchmark that the user asked for',
    },
  ],
  [
    /\bexecuteOnce\(/,
    {
      'packages/jobs/src/run/executor.ts': 'its definition',
      'packages/jobs/src/python/sandbox.ts': 'the analysis of the user’s own script',
      'packages/jobs/src/run/backtrace.ts': 'a task that has crashed in the user’s own local run',
    },
  ],
  [/\bprover\??\.generateZKProof\(/, { 'packages/worker/src/execution/gated-work.ts': 'the consent gate' }],
  [
    /\.(?:getBlock|putBlock|downloadBlock)\(|\bstoreAndPin(?:Block|Output)\(|\bblocks\??\.(?:put|receive|resume)\(/,
    {
      'packages/worker/src/execution/gated-work.ts': 'the consent gate',
      'packages/worker/src/execution/gated-downloads.ts': 'the consent gate',
      'packages/requester/src/campaigns/draft.ts': 'programs of this node’s campaigns',
      'packages/requester/src/campaigns/task-module.ts': 'programs of this node’s campaigns',
      'packages/requester/src/referee/metered-modules.ts': 'programs of this node’s campaigns',
      'packages/requester/src/transfers/inputs.ts': 'inputs of this node’s campaigns',
      'packages/requester/src/transfers/shared-image.ts': "shared data of this node's campaigns",
      'packages/requester/src/transfers/agreed-checkpoints.ts': 'checkpoints of this node’s campaigns',
      'packages/requester/src/transfers/outputs.ts': 'results of this node’s campaigns',
      'packages/compute-protocol/src/pinned-block.ts': 'a helper of the files above',
      'packages/compute-protocol/src/task-output.ts': 'a helper of the files above',
      'packages/network/src/mesh.ts': 'the mesh itself',
      'packages/simulator/src/mesh/disk.ts': 'a simulated block store, whose callers are listed here too',
      'packages/network/src/blocks/fetching.ts': 'the mesh itself',
      'packages/keys/src/sessions/sealed-mesh.ts': 'a mesh decorator, whose callers are listed here too',
      'apps/tab/src/node/compose.ts': 'a mesh decorator that turns off compression',
      'apps/agent/src/features/campaigns/routes.ts': 'the user’s uploads',
      'packages/jobs/src/campaign/send.ts': 'the user’s uploads',
      'packages/simulator/src/scenarios/practice/picture.ts':
        'the practice project’s uploads to its own agent',
      'packages/simulator/src/scenarios/revoke/scenario.ts': 'the simulation’s uploads',
      'apps/cli/src/simulate/design/tasks.ts': 'the simulation’s uploads',
      'packages/simulator/src/scenarios/interference/testbed.ts': 'the benchmark’s own task',
    },
  ],
]

/** The lines that contain a call, ignoring comments and declarations. */
function calls(code: string, call: RegExp): string[] {
  const text = code.replace(/\/\*[\s\S]*?\*\//g, '').replace(/\/\/.*$/gm, '')
  return text
    .split('\n')
    .filter((line) => call.test(line) && !/^\s*(?:async )?(?:function )?\w+\(.*\)?:.*[{;]?$/.test(line))
}

/** Calls that bypass the gate, with their files. */
function bypasses(files: readonly { readonly path: string; readonly code: string }[]): string[] {
  return files.flatMap(({ path, code }) =>
    ALLOWED.flatMap(([call, allowed]) =>
      path in allowed ? [] : calls(code, call).map((line) => `${path}: ${line.trim()}`),
    ),
  )
}

const sources = listProjectFiles()
  .filter((path) => /^(packages|apps)\/[\w-]+\/src\/.*\.ts$/.test(path) && !/\/src\/testing\//.test(path))
  .map((path) => ({ path, code: readFileSync(path, 'utf8') }))

describe('the consent gate', () => {
  it('CON-1 is the only caller that runs tasks or stores blocks for other nodes', () => {
    expect(bypasses(sources)).toEqual([])
  })

  it('CON-1 control: the check notices a call that bypasses the gate on purpose', () => {
    const worker = 'packages/worker/src/execution/execution.ts'
    const planted = [
      { path: worker, code: 'const x = await components.executor.execute({ module })' },
      { path: worker, code: 'return mesh.getBlock(input, { providers })' },
      { path: 'packages/network/src/requests/serving.ts', code: 'await this.#components.blocks.put(body)' },
    ]
    for (const file of planted) expect(bypasses([file])).toHaveLength(1)
    expect(bypasses([{ path: worker, code: '// executor.execute( is called by the gate alone' }])).toEqual([])
  })

  it('CON-1 has no unused entry in its allow list', () => {
    const idle = ALLOWED.flatMap(([call, files]) =>
      Object.keys(files).filter((path) => {
        const source = sources.find((candidate) => candidate.path === path)
        return source === undefined || !call.test(source.code)
      }),
    )
    expect(idle).toEqual([])
  })
})
