import { measureLogAppendRates } from '../../packages/audit/bench/append.ts'
import { measureEncryption } from '../../packages/store/bench/measure.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

/** STO-1: overhead of database encryption. */
export function measureDatabaseEncryption(log: ProgressLogger): BenchmarkResult {
  log('STO-1: an encrypted database compared with a plain one …')
  const { ratio, chacha20, rowByRow } = measureEncryption()
  return {
    id: 'STO-1',
    what: 'CPU time of an encrypted database ÷ a plain one, rows written and read',
    value: ratio,
    unit: '×',
    least: 3,
    aim: 1.5,
    better: 'lower',
    references: [
      { what: 'plain SQLite', value: 1 },
      { what: 'the same with ChaCha20', value: chacha20 },
    ],
    control: { what: 'one transaction per row', value: rowByRow },
  }
}

/** AUD-1: cost of appending an event to the audit log. */
export async function measureAuditLog(log: ProgressLogger): Promise<BenchmarkResult> {
  log('AUD-1: audit events, compared with bare inserts …')
  const { log: batched, single, raw } = await measureLogAppendRates()
  log(`  ${batched.toFixed(0)} events a second of CPU time, one by one ${single.toFixed(0)}`)
  return {
    id: 'AUD-1',
    what: 'CPU time of an audit event (batches of 500) ÷ two bare inserts of its size into plain SQLite',
    value: raw / batched,
    unit: '×',
    least: 100,
    aim: 30,
    better: 'lower',
    references: [{ what: 'bare inserts', value: 1 }],
    control: { what: 'one transaction per event', value: raw / single },
  }
}
