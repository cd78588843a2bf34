import { it, onTestFinished } from 'vitest'
import { raiseNestedSandboxPriority } from '../../../packages/sandbox/test/support/sandbox-priority.ts'
import { checkInterruptedJob, formatRatios } from '../../fixtures/internet/lines/interrupted-job.ts'
import { Line, type LineSettings } from '../../fixtures/internet/lines/line.ts'
import { MB, withProject } from '../../fixtures/internet/lines/project.ts'

const LINE: LineSettings = { down: 4, up: 2, rtt: 40, queue: 300, loss: 0.5 }
const SIZE = 3 * MB
/** Longer than a requester waits for a heartbeat. */
const OUTAGE_SECONDS = 10

it.skipIf(Line.skipReason() !== undefined)(
  'NET-8 a job crosses a slow, lossy line with outages once, and costs the volunteer no reputation',
  async () => {
    onTestFinished(raiseNestedSandboxPriority())
    const bytes = await withProject({ line: LINE, path: 'relay' }, (project) =>
      checkInterruptedJob(project, SIZE, () => project.line.outage(OUTAGE_SECONDS)),
    )
    process.stderr.write(`${formatRatios(bytes, SIZE)}\n`)
  },
)
