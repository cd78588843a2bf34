import { formatCount } from '../../terminal/count.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatTrafficLine } from '../traffic.ts'
import type { VirtualReport } from './run.ts'

export function formatVirtualReport(report: VirtualReport): string {
  const {
    nodes,
    faulty,
    f,
    assurance,
    seed,
    hours,
    revocationKnown: known,
    revocationSpread: spread,
  } = report
  const cells = {
    accepted: `${report.accepted}/${report.tasks}`,
    wrong: report.wrongAccepted,
    replicas: report.replicasPerTask,
    'of them lost': report.lostPerTask,
    'in the last quarter': report.replicasAtEnd,
    'liars found': `${report.liarsFound}/${report.liars}`,
  }
  const columns = Object.keys(cells).map((title) => ({ title, align: 'right' }) as const)
  return [
    formatTable([{ title: '', align: 'left' }, ...columns], [['✓', ...Object.values(cells).map(String)]]),
    '',
    `${formatCount(nodes, 'virtual computer')}, ${faulty} faulty, f = ${f}, ${assurance}${report.referee === false ? ' without a referee' : ''}, seed ${seed}, ${hours} h`,
    projectsLine(report),
    connectionsLine(report),
    ...(report.revocations === 0
      ? []
      : [
          `${formatCount(report.revocations, 'consent')} revoked; the requester knew after ${known.p50} ms in the median, 99 % after ${known.p99} ms`,
          `a revocation is known to every computer after ${spread.p50} ms in the median, ${spread.p99} ms at the 99th percentile`,
        ]),
    formatTrafficLine(report.traffic),
    ...(report.donated
      ? [
          `${report.donated.hours} h of CPU time donated, ${report.donated.lostPercent} % of it lost to checkpoints and repeated work`,
        ]
      : []),
    ...(report.referee === false ? [] : [refereeLine(report), boundLine(report)]),
    `accused: ${report.accused}, ${report.honestAccused} of them honest`,
    `${report.events} events, ${report.eventsPerSecond} a second of processor time; ${report.wallSeconds} s in all, ${report.memoryMb} MB`,
    `event log ${report.eventLogHash}`,
    '',
    conclusion(report),
  ].join('\n')
}

function projectsLine({ nodes, requesters, volunteersPerRequester }: VirtualReport): string {
  const size = `${requesters * volunteersPerRequester > nodes ? 'up to ' : ''}${formatCount(volunteersPerRequester, 'volunteer')}`
  return requesters === 1
    ? `1 project: one requester with ${size}`
    : `${requesters} separate projects, each one requester with ${size} (--requesters)`
}

function connectionsLine(report: VirtualReport): string {
  const { peakConnections, connectionLimit, maxConnections, refusedVolunteers } = report
  const source =
    maxConnections === undefined ? 'the default with 16 GiB of memory' : 'set by --max-connections'
  return `a requester had up to ${peakConnections} of ${connectionLimit} connections (${source}); ${formatCount(refusedVolunteers, 'volunteer')} had to wait for one`
}

function boundLine({ confidence, campaigns }: VirtualReport): string {
  return `${formatCount(campaigns.count, 'campaign')} of up to ${campaigns.longestMinutes} min reported at most ${formatCount(confidence.wrongAtMost, 'wrong result')}; ${campaigns.overBound} had more than their bound`
}

function refereeLine({ confidence, tasks, replicasPerTask }: VirtualReport): string {
  const { audited, lies, recomputed, corrected, refereed } = confidence
  const share = (100 * refereed) / Math.max(1, tasks * replicasPerTask)
  return `${formatCount(audited, 'result')} audited, ${formatCount(lies, 'lie')} found, ${recomputed} recomputed, ${corrected} corrected; the requesters did ${share.toFixed(1)} % of the computations`
}

function conclusion({ wrongAccepted, assurance, f }: VirtualReport): string {
  const kept = 'No task ran without a live consent, and every task was decided once the faults stopped.'
  if (wrongAccepted === 0) return `Every accepted result is right. ${kept}`
  const why =
    assurance !== 'adaptive'
      ? `more than f = ${f} computers gave the same wrong answer`
      : 'computers lied now and then once they were trusted, or more than f lied together'
  return `${formatCount(wrongAccepted, 'accepted result')} ${wrongAccepted === 1 ? 'is' : 'are'} wrong: ${why}. ${kept}`
}
