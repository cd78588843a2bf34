import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { check, type Testbed } from '../testbed.ts'

/** It has a mesh of its own, because three weeks would end the quarantines that the other steps show. */
export async function showRecovery(bed: Testbed, directory: string): Promise<string> {
  // No other step loads an agent into this process.
  const { LOST_PROJECTS, LOST_RULES, loseComputer, Neighborhood } = await import('../lost-computer.ts')
  const computers = new Neighborhood(join(directory, 'recovery'))
  try {
    bed.awaited = 'a second mesh to start'
    const { code } = await loseComputer(computers, (what, probe) => bed.waitFor(what, probe))
    bed.awaited = 'the lasting fragment to be found'
    const { client } = await computers.start('new')
    await client.restoreComputer({ code })
    const offered = await client.consents('all')
    check(
      isDeepStrictEqual(offered.map(({ name }) => name).sort(), LOST_PROJECTS),
      'a project was not restored',
    )
    check(
      offered.every(({ live }) => !live),
      'a consent was restored without its owner',
    )
    check(isDeepStrictEqual((await client.rules()).rules, LOST_RULES), 'the rules were not restored')
    return 'in a second mesh a volunteer saved its recovery code, then set rules and joined another project. Three weeks after its loss, 2 of its 5 holders had left and the rest had restarted; the code restored the rules and offered both projects'
  } finally {
    await computers.stop()
  }
}
