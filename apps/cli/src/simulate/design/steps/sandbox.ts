import { ENDLESS_LOOP, submitTask, WILD_WRITE } from '../tasks.ts'
import { check, type Participants, type Testbed } from '../testbed.ts'

const MISBEHAVING_TASKS = [
  { what: 'an endless loop', module: ENDLESS_LOOP, trap: 'out-of-fuel' },
  { what: 'a wild write', module: WILD_WRITE, trap: 'memory-out-of-bounds' },
] as const

export async function showSandbox(bed: Testbed, { project, victim }: Participants): Promise<string> {
  const stopped = await Promise.all(
    MISBEHAVING_TASKS.map(async ({ what, module, trap }) => {
      const campaign = await submitTask(project, module)
      const { result, reason } = await bed.waitFor(`the sandbox to stop ${what}`, async () => {
        const { state, tasks } = await project.client.campaign(campaign)
        return state !== 'running' && tasks[0]
      })
      check(
        result?.trap === trap,
        `expected ${what} to end with ${trap}, received ${result?.trap ?? reason ?? 'a result'}`,
      )
      return `${what} (${trap})`
    }),
  )
  const { name, engine, report } = (await victim.client.status()).executor
  const layers = (wanted: string): string =>
    report.flatMap((layer) => (layer.state === wanted ? [layer.name] : [])).join('; ')
  check(layers('enforced') !== '', 'the sandbox enforces no layer')
  return [
    `stopped ${stopped.join(' and ')}`,
    `launcher: ${name === 'portable' ? 'a Node process' : 'askee-warden'} on ${process.platform}, with ${engine}`,
    `layers: ${layers('enforced')}`,
    ...(layers('missing') === '' ? [] : [`missing here: ${layers('missing')} (see askee doctor)`]),
  ].join('\n')
}
