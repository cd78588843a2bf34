import { createConsentInventory } from '@askee/consent'
import { testRegistry } from '@askee/consent/testing'
import { silentLogger } from '@askee/core'
import { createMemoryBlockStore, VirtualTime } from '@askee/core/testing'
import type { ConsentCheckedOperationsComponents } from '../../../../worker/src/execution/consent-guard.ts'
import { ConsentCheckedOperations } from '../../../../worker/src/execution/gated-work.ts'
import { ConsentBandwidthLimiter } from '../../../../worker/src/limits/consent-bandwidth.ts'
import { StorageQuotaManager } from '../../../../worker/src/limits/consent-storage.ts'
import { createFunctionExecutor, honestTask } from './function-executor.ts'

/** Creates a `ConsentCheckedOperations` for a test. Components that the test does not supply get in-memory defaults. */
export function createConsentCheckedOperations(
  given: Pick<ConsentCheckedOperationsComponents, 'mesh' | 'consents'> &
    Partial<ConsentCheckedOperationsComponents>,
): ConsentCheckedOperations {
  const time = new VirtualTime()
  const parts = {
    blocks: createMemoryBlockStore(),
    executor: createFunctionExecutor(honestTask),
    holdings: createConsentInventory(testRegistry(given.mesh.self).database),
    uses: { used: () => undefined },
    logger: silentLogger,
    requesterReputation: () => 0,
    slots: 1,
    processors: 1,
    ...given,
  }
  return new ConsentCheckedOperations({
    storage: new StorageQuotaManager(parts),
    bandwidth: new ConsentBandwidthLimiter({ ...parts, clock: time, timers: time }),
    ...parts,
  })
}
