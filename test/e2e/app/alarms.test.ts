import { join } from 'node:path'
import { chooseCaseCount } from '@askee/core/testing'
import { afterAll, expect, it } from 'vitest'
import text from '../../../apps/dashboard/src/i18n/en/alarms.json' with { type: 'json' }
import { hostWithScriptedAlarms, listAlarmSubjects } from '../../fixtures/alarms.ts'
import { desktopTestSkipReason } from '../../fixtures/desktop/electron.ts'
import { DesktopTestMachine } from '../../fixtures/desktop/machine.ts'
import { TrayMenuDriver } from '../../fixtures/desktop/menu.ts'
import { copyBuiltApp } from '../../fixtures/desktop/packages.ts'
import { AgentMeshFixture, waitForCondition } from '../../fixtures/mesh.ts'

const missing = desktopTestSkipReason()
const mesh = new AgentMeshFixture()
let machine: DesktopTestMachine | undefined

afterAll(async () => {
  await mesh.stop()
  await machine?.stop()
})

it.skipIf(missing !== undefined)(
  `BEH-7 the tray announces an alarm, and takes its answer${missing === undefined ? '' : `: ${missing}`}`,
  async () => {
    const desktop = new DesktopTestMachine()
    machine = desktop
    const program = await copyBuiltApp(desktop)
    const dataDirectory = join(desktop.shared, 'data')
    const project = await mesh.host('project')
    const { agent, open, answers } = await hostWithScriptedAlarms(() =>
      mesh.host('volunteer', [], { dataDirectory }),
    )
    const terms = { name: 'Reef Atlas', purpose: 'Mapping coral reefs' }
    const { link } = await project.client.createInvitation({ ...terms, kinds: ['scientific-compute'] })
    const { id } = await agent.client.join(link)
    await agent.client.agree(id, (await agent.client.review(id, {})).textDigest)
    await agent.client.pause({ until: 'resumed' })
    await desktop.waitUntilReady()
    const menu = new TrayMenuDriver(desktop, join(desktop.shared, 'app/resources'))
    desktop.start(program, '--no-sandbox', '--disable-gpu', '--hidden', '--data', dataDirectory)

    // A new alarm can wait ten seconds for the app's next poll.
    for (const [kind, node] of listAlarmSubjects(agent.node, project.node).slice(
      0,
      chooseCaseCount(2, 100),
    )) {
      const { title, text: body, false: dismissal } = text.alarms.kinds[kind]
      const words = title.split('{name}').find(Boolean) ?? ''
      open(kind, node)
      await waitForCondition('its notification', async () => {
        if (desktop.run('dunstctl', 'count', 'displayed').trim() === '0') return false
        desktop.screenshot(`alarm-${kind}-notification`)
        desktop.run('dunstctl', 'close-all')
        return desktop.run('dunstctl', 'history').includes(body)
      })
      await menu.choose([words, dismissal || text.alarms.show], `alarm-${kind}`)
      if (dismissal !== '') await expect.poll(() => answers.at(-1)).toEqual([kind, 'false'])
    }
  },
)
