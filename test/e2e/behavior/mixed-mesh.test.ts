import { it } from 'vitest'
import { commandOf, restoreAmong } from '../../fixtures/impostors/mixed.ts'
import { officeSkipReason, VOLUNTEERS } from '../../fixtures/impostors/office.ts'
import { releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf(releasedVersionSkipReason() ?? officeSkipReason())(
  'BEH-7 volunteers of 0.5.0, 0.6.0 and this version raise no alarm, even when their project is restored',
  () => restoreAmong({ second: commandOf('0.5.0'), third: commandOf('0.6.0') }, VOLUNTEERS),
)
