import { lostWorkReportSchema } from '@askee/compute-protocol/messages'
import { AskeeError } from '@askee/core'
import { handleForRegistered, type RequesterContext } from '../context.ts'

/** Records volunteers' reports of lost progress and failed checkpoints, until the returned function is called. */
export function registerLostWorkHandler(ctx: RequesterContext): () => void {
  return handleForRegistered(ctx, 'lostWork', lostWorkReportSchema, (from, report) => {
    const campaign = ctx.find(report.campaign)
    if (campaign?.state.phase !== 'running' || campaign.state.nodes[from]?.accused !== false)
      throw new AskeeError('compute/not-registered', 'the computer does not work for this job')
    // The report cannot be verified, so it is bounded and only displayed.
    const cpuTime = Math.min(report.cpuTime, campaign.state.config.wallTime)
    const now = ctx.clock.now()
    const { kind: type, code } = report
    ctx.loop.post(campaign, type === 'progress-lost' ? { type, now, cpuTime } : { type, now, code })
    return {}
  })
}
