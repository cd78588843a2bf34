import { benchmarkSize } from '@askee/core/testing'
import { compareDatabaseThroughputs, type DatabaseOperationRates } from './databases.ts'

/**
 * Measures the cost of encryption (STO-1). `ratio` is the CPU time of an encrypted database divided by that of a plaintext
 * database. It is the geometric mean of the ratios for inserts and for uncached reads.
 */
export function measureEncryption(rounds = benchmarkSize(5, 1)): {
  readonly ratio: number
  /**
   * CPU time with ChaCha20-Poly1305, an alternative cipher that also authenticates pages, divided by CPU time without encryption.
   */
  readonly chacha20: number
  /** How much slower single-row transactions are than batches. This shows that the benchmark can detect a slowdown. */
  readonly rowByRow: number
} {
  const rates = compareDatabaseThroughputs(rounds, ['plain', 'sealed', 'chacha20'])
  const [plain, sealed, chacha20] = [rates.get('plain'), rates.get('sealed'), rates.get('chacha20')]
  if (plain === undefined || sealed === undefined || chacha20 === undefined) throw new Error('not measured')
  const against = ({ insert, coldGet }: DatabaseOperationRates): number =>
    Math.sqrt((plain.insert / insert) * (plain.coldGet / coldGet))
  return { ratio: against(sealed), chacha20: against(chacha20), rowByRow: plain.insert / sealed.commit }
}
