/** The opposite direction runs in test/e2e/behavior. */
import { it } from 'vitest'
import { restoreAmong } from '../../fixtures/impostors/mixed.ts'
import { officeSkipReason } from '../../fixtures/impostors/office.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf(releasedVersionSkipReason() ?? officeSkipReason())(
  'BEH-7 a volunteer raises no alarm when a project of the last release is restored',
  async () => restoreAmong({ project: (await buildReleasedVersion()).main }, ['volunteer']),
)
