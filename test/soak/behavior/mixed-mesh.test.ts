/** The opposite direction runs in test/e2e/behavior. */
import { it } from 'vitest'
import { commandOf, restoreAmong } from '../../fixtures/impostors/mixed.ts'
import { officeSkipReason } from '../../fixtures/impostors/office.ts'
import { releasedVersionSkipReason } from '../../fixtures/released.ts'

it.skipIf(releasedVersionSkipReason() ?? officeSkipReason()).each(['0.5.0', '0.6.0'] as const)(
  'BEH-7 a volunteer raises no alarm when a project of %s is restored',
  (release) => restoreAmong({ project: commandOf(release) }, ['volunteer']),
)
