/** The entry point of `tab-node.js`. The node runs in a Web Worker, because browsers slow down the timers of a hidden page. */
import { errorCode, errorText } from '@askee/core'
import type { TabCommand, TabEvent } from '@askee/dashboard/tab-protocol'
import { downloadAssets } from '../assets.ts'
import { availableParallelism, totalmem } from '../polyfills/runtime.ts'
import { type Device, maxProcessors, taskMemoryBytes } from './limits.ts'
import { PORTS } from './ports.ts'
import { compareTerms, describeTerms, TabVolunteer } from './volunteer.ts'

const STATUS_PERIOD_MS = 500

const device: Device = {
  memoryBytes: totalmem(),
  processors: availableParallelism(),
  isMobile: /Android|Mobile/.test(navigator.userAgent),
}
const volunteer = new TabVolunteer()
const emit = (event: TabEvent): void => postMessage(event)
let downloading: Promise<void> | undefined
let isRevoking = false

async function handle(command: TabCommand): Promise<void> {
  switch (command.type) {
    case 'load':
      downloading = downloadAssets(command.pageUrl)
      return downloading
    case 'review':
      return emit({
        type: 'terms',
        terms: describeTerms(command),
        differences: compareTerms(command.earlier ?? command.manifest, command.manifest),
        taskMemoryBytes: Array.from({ length: maxProcessors(device) }, (_, i) =>
          taskMemoryBytes(device, i + 1),
        ),
      })
    case 'policy':
      return volunteer.setPolicy(command.policy)
    case 'start': {
      await downloading
      const readStatus = await volunteer.start(command.agreement, command.storage, command.peers, device)
      while (!isRevoking) {
        emit({ type: 'status', status: readStatus() })
        await PORTS.timers.sleep(STATUS_PERIOD_MS)
      }
      return
    }
    case 'renew':
      return volunteer.renew()
    case 'revoke':
      isRevoking = true
      await volunteer.revoke()
      return emit({ type: 'revoked' })
  }
}

self.onmessage = ({ data }: MessageEvent<TabCommand>): Promise<void> =>
  handle(data).catch((error: unknown) => {
    PORTS.logger.warn({ error }, 'the tab stopped')
    emit({ type: 'failed', code: errorCode(error) ?? 'tab/internal', message: errorText(error) })
  })
