/** One theft and one restore of the table that test/soak/behavior runs in full. */
import { afterAll, beforeAll, describe, it } from 'vitest'
import { CASES, restoreProject, runCase, startWorking } from '../../fixtures/impostors/cases.ts'
import { Office, officeSkipReason } from '../../fixtures/impostors/office.ts'

describe.skipIf(officeSkipReason()).concurrent('installed agents that have been partners for a day', () => {
  let prepared: Office
  beforeAll(async () => {
    prepared = await Office.prepare()
  })
  afterAll(() => prepared?.remove())

  it('BEH-7 MON-4 list an alarm about a thief of their project’s key, and then start none of its tasks', async () => {
    await runCase(prepared, CASES['project-key'])
  })

  it('BEH-7 raise no alarm when their project is restored from its backup', async () => {
    await runCase(prepared, {
      alarms: [],
      async run(office) {
        await startWorking(office)
        await restoreProject(office)
      },
    })
  })

  it('BEH-7 raise no alarm about a project that a peer without its key imitates', async () => {
    await runCase(prepared, {
      alarms: [],
      async run(office) {
        await Promise.all([startWorking(office), office.start('spare')])
        // The volunteer even accepts an invitation with the same name, and exchanges many messages with that peer.
        office.link = await office.invite('spare')
        await office.join('volunteer')
        await office.work('spare')
        await office.work('project')
      },
    })
  })
})
