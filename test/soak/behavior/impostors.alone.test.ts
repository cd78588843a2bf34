/**
 * The table of thefts and innocent events in docs/reference/impostors.md. `-t NAME` selects cases, and `ASKEE_IMPOSTOR_RUNS`
 * sets how often each runs.
 */
import { afterAll, beforeAll, describe, it } from 'vitest'
import { z } from 'zod'
import {
  CASES,
  EARLY_BACKUP,
  type ImpostorCase,
  REPEATED_RECOVERY,
  runCase,
} from '../../fixtures/impostors/cases.ts'
import { Office, officeSkipReason } from '../../fixtures/impostors/office.ts'
import { publishNextVersion } from '../../fixtures/impostors/release.ts'

const RUNS = z.coerce.number().int().min(1).max(1000).default(5).parse(process.env.ASKEE_IMPOSTOR_RUNS)

interface Row {
  runs: number
  passed: number
  /** In how many of the passed runs each alarm appeared. */
  readonly alarms: Map<string, number>
}

describe.skipIf(officeSkipReason()).concurrent('installed agents that have been partners for a day', () => {
  const rows = new Map<string, Row>()
  let prepared: Office
  beforeAll(async () => {
    // This blocks the process, which would delay the other cases.
    publishNextVersion()
    prepared = await Office.prepare()
  })
  afterAll(async () => {
    await prepared?.remove()
    const lines = [...rows].flatMap(([name, { runs, passed, alarms }]) => {
      const seen = [...alarms].map(([alarm, count]) => `${alarm} (${count})`).join(', ')
      return runs === 0 ? [] : `| ${name} | ${passed} of ${runs} | ${seen || 'none'} |`
    })
    process.stdout.write(
      `\n| case | as expected | alarms on honest computers |\n| --- | --- | --- |\n${lines.join('\n')}\n`,
    )
  })

  it('BEH-7 raise no alarm when a project is restored from a backup that predates a volunteer', async () => {
    await runCase(prepared, EARLY_BACKUP)
  })

  it('BEH-7 raise no alarm when a project is restored twice in a day, and then repaired', async () => {
    await runCase(prepared, REPEATED_RECOVERY)
  })

  for (const [name, one] of Object.entries<ImpostorCase & { title: string }>(CASES)) {
    const row: Row = { runs: 0, passed: 0, alarms: new Map() }
    rows.set(name, row)
    const outcome = one.alarms.length > 0 ? 'alert a person' : 'raise no impostor alarm'
    for (let run = 1; run <= RUNS; run++) {
      it(`BEH-7 ${outcome} when ${one.title} (${name}, run ${run})`, async () => {
        row.runs++
        for (const alarm of await runCase(prepared, one))
          row.alarms.set(alarm, (row.alarms.get(alarm) ?? 0) + 1)
        row.passed++
      })
    }
  }
})
