import { it } from 'vitest'
import { restoreAmong } from '../../fixtures/impostors/mixed.ts'
import { officeSkipReason, VOLUNTEERS } from '../../fixtures/impostors/office.ts'
import { buildReleasedVersion, releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf(releasedVersionSkipReason() ?? officeSkipReason())(
  'BEH-7 volunteers of the last release and this version raise no alarm, even when their project is restored',
  async () => restoreAmong({ second: (await buildReleasedVersion()).main }, VOLUNTEERS),
)
