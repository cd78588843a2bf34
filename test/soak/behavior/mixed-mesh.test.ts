import { describe, expect, it, onTestFinished } from 'vitest'
import { restoreProject, runCase } from '../../fixtures/impostors/cases.ts'
import { Office, officeSkipReason, VOLUNTEERS } from '../../fixtures/impostors/office.ts'
import {
  buildReleasedVersion,
  RECENT_RELEASES,
  RELEASE_0_6_0,
  releasedVersionSkipReason,
} from '../../fixtures/released.ts'

const COMMITS = { '0.5.0': RECENT_RELEASES['0.5.0'], '0.6.0': RELEASE_0_6_0 }
const commandOf = (release: keyof typeof COMMITS): string => buildReleasedVersion(COMMITS[release]).main

/** Works until each of these volunteers has completed a task since now. */
async function workWith(office: Office, names: readonly (typeof VOLUNTEERS)[number][]): Promise<void> {
  for (const name of names) {
    const count = () => office.metric(name, 'tasks_completed_total')
    const before = await count()
    await office.workUntil(`a task of ${name}`, async () => (await count()) > before)
  }
}

describe.skipIf(releasedVersionSkipReason() ?? officeSkipReason())('a mesh of mixed versions', () => {
  async function restoreAmong(
    commands: Office['commands'],
    volunteers: Parameters<typeof workWith>[1],
  ): Promise<void> {
    const prepared = await Office.prepare(commands)
    onTestFinished(() => prepared.remove())
    await runCase(prepared, {
      alarms: [],
      async run(office) {
        await office.start('project', ...volunteers)
        await workWith(office, volunteers)
        for (const name of volunteers)
          expect(await office.metric(name, 'behavior_partners{phase="active"}')).toBe(1)
        await restoreProject(office)
        await workWith(office, volunteers)
      },
    })
  }

  it('BEH-7 volunteers of 0.5.0, 0.6.0 and this version raise no alarm, even when their project is restored', () =>
    restoreAmong({ second: commandOf('0.5.0'), third: commandOf('0.6.0') }, VOLUNTEERS))

  it.each(['0.5.0', '0.6.0'] as const)(
    'BEH-7 a volunteer raises no alarm when a project of %s is restored',
    (release) => restoreAmong({ project: commandOf(release) }, ['volunteer']),
  )
})
