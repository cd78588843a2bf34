import { listFailures, type Quantiles, type RevocationReport } from '@askee/simulator/scenarios/revoke'
import { formatTable } from '../terminal/table.ts'

export function formatRevocationReport(report: RevocationReport): string {
  const { killMs, meshMs, eraseMs, control, limits } = report
  const time = ({ p50, p99, max }: Quantiles): string[] => [p50, p99, max].map((ms) => `${ms} ms`)
  const count = (left: number | null, before: number | null): string =>
    left === null ? 'not checked on this system' : `${left} (at least ${before} before)`
  return [
    formatTable(
      [
        { title: 'revoked in mid task', align: 'left' },
        { title: 'p50', align: 'right' },
        { title: 'p99', align: 'right' },
        { title: 'max', align: 'right' },
        { title: 'limit', align: 'right' },
      ],
      [
        ['work killed on this computer', ...time(killMs), `${limits.killMs} ms`],
        ['its data erased', ...time(eraseMs), ''],
        ['refused by every computer', ...time(meshMs), `${limits.meshMs} ms`],
      ],
    ),
    '',
    formatTable(
      [
        { title: 'left after a revocation, at most', align: 'left' },
        { title: '', align: 'left' },
      ],
      [
        ['processes', count(report.leftProcesses, control.processes)],
        ['files of blocks and compiled code', count(report.leftFiles, control.files)],
        ['files with a part of its input', String(report.leftTraces)],
        ['computers that still take its token', `0 (${control.nodesAccepting} before)`],
      ],
    ),
    '',
    `${report.rounds} revocations on ${report.nodes} workers, executor ${report.executor}, load ${report.load}, ${report.wallSeconds} s in all`,
    `history: ${report.recorded} of ${report.rounds} revocations, each with its place in the audit log`,
    `leases given to others: ${Object.entries(report.lostLeases)
      .map(([reason, times]) => `${times} ${reason}`)
      .join(', ')}; accused: ${report.accused === 0 ? 'nobody' : report.accused}`,
    '',
    ...(report.passed
      ? [
          `Every revocation held${report.leftProcesses === null ? ', but leftover processes were not checked' : ''}.`,
        ]
      : ['NOT held:', ...listFailures(report)]),
  ].join('\n')
}
