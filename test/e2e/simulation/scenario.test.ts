import { spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import type { DesignStepView } from '@askee/client'
import { chooseCaseCount } from '@askee/core/testing'
import { describe, expect, it } from 'vitest'
import { freshBundle } from '../../../apps/cli/bin/bundle.js'
import { askee } from '../../fixtures/askee.ts'

/** Replaces code in the bundle, which has no optional whitespace. */
type Edit = readonly [code: string, broken: string]

/** Each breaks one mechanism in the product's own code, and names the step that must notice, with its message. */
const MUTATIONS: readonly (readonly [
  what: string,
  step: DesignStepView['name'],
  message: string,
  ...Edit[],
])[] = [
  ['the QR picture is blank', 'consent', 'invitation/no-code', ['isDark===true?0:255', '255']],
  ['tasks are not replicated', 'voting', 'simulate/design', ['f:body.f,', 'f:0,']],
  [
    'a liar is not quarantined',
    'voting',
    'quarantine of the liar',
    ['trust.accuse(node,{offence,task,', 'void({offence,task,'],
  ],
  [
    'notices are not gossiped',
    'gossip',
    'the notice to reach',
    ['await mesh.publish(NOTICES_TOPIC,bytes)', ''],
    ['if(mayFetch?.()!==false)', 'if(false)'],
  ],
  ['reports are ignored', 'reputation', 'the report to reach', ['store.reports.take(report)', 'void 0']],
  [
    'the sandbox ignores traps',
    'sandbox',
    'received a result',
    ['decodeResult(frame.payload,limits.fuel);', '$&result.trap=null;'],
  ],
  [
    'the user always counts as away',
    'idle',
    'did not wait',
    ['function isAway({input},{awayAfter},now){', '$&return true;'],
  ],
  [
    'tasks are not frozen',
    'idle',
    'after the input',
    ['shouldFreeze?execution.freeze():', ''],
    ['if(watcher?.connected)', 'if(watcher?.connected&&command.type!==`hold`)'],
  ],
  [
    'a revocation kills no task',
    'revocation',
    'still runs',
    ['execution.kill(String(signal.reason))', 'Promise.resolve()'],
    ['await worker.untilStopped(tokens);', ''],
  ],
  [
    'the sentinel demotes nobody',
    'sentinel',
    'the demotion',
    ['trust.reportBehavior(node,score,`telemetry`)', '{}'],
  ],
  [
    'machines ignore alerts',
    'fleet',
    'to enter paranoid mode',
    ['await messaging.alert(signAlert(secrets.owner,local))', '0'],
  ],
  [
    'holders drop their fragments',
    'fragments',
    'was lost',
    ['store.keep(fragment,clock.monotonic());', ';'],
    ['volunteers.keep(fragment,clock.monotonic(),project);', ';'],
  ],
  [
    'holders forget at a restart',
    'recovery',
    'were not found',
    ['if(Array.isArray(stored))cache(', 'if(false)cache('],
    ['read:()=>select.all().map(', 'read:()=>[].map('],
  ],
  ['markers raise no alarm', 'impostor', 'the alarm about', [')alarm(`impostor`)', ');']],
]

/** Returns an environment in which every Node process applies the edits as it loads the bundle. */
function mutate(edits: readonly Edit[]): Record<string, string> {
  const hook = `process.getBuiltinModule('node:module').registerHooks({
    load(url, context, next) {
      const loaded = next(url, context)
      if (!url.endsWith('.mjs')) return loaded
      return { ...loaded, source: ${JSON.stringify(edits)}.reduce((text, edit) => text.replace(...edit), String(loaded.source)) }
    },
  })`
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(hook)}` }
}

describe('npm run simulate', () => {
  it('SIM-1 runs the workloads instead if it is given an option', async () => {
    const { code, stdout } = await askee([
      'simulate',
      '--design-by-default',
      '--nodes=3',
      '--workload=primes',
      '--json',
    ])
    expect(JSON.parse(stdout)).toMatchObject({ nodes: 3, workloads: [{ actual: '5761455' }] })
    expect(code).toBe(0)
  })

  it('SIM-4 refuses an option that the design scenario would ignore', async () => {
    const run = await askee(['simulate', '--scenario=design', '--faulty=2'])
    expect(run).toMatchObject({ code: 2, stderr: expect.stringContaining('--faulty cannot be combined') })
  })

  it('SIM-4 has mutations that each match one place in the bundle, and leave valid code', () => {
    const files = globSync(`${freshBundle()}/*.mjs`).map((file) => readFileSync(file, 'utf8'))
    for (const [code, broken] of MUTATIONS.flatMap(([, , , ...edits]) => edits)) {
      expect(files.join('').split(code).length - 1, `occurrences of ${code}`).toBe(1)
      const input = files.find((text) => text.includes(code))?.replace(code, broken)
      const { status } = spawnSync(process.execPath, ['--check', '--input-type=module'], { input })
      expect(status, `syntax check without ${code}`).toBe(0)
    }
  })

  // Each mutation runs the scenario up to its step, and most then wait for a time limit.
  it.for(MUTATIONS.slice(0, chooseCaseCount(1, MUTATIONS.length)))(
    'SIM-4 fails if %s',
    async ([, name, message, ...edits]) => {
      const { code, stdout } = await askee(['simulate', '--scenario=design', '--json'], mutate(edits))
      expect(JSON.parse(stdout).steps.at(-1)).toMatchObject({
        name,
        passed: false,
        observed: expect.stringContaining(message),
      })
      expect(code).toBe(1)
    },
  )
})
