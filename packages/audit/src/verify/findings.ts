export interface VerificationFinding {
  readonly code:
    | 'audit/entry-changed'
    | 'audit/entry-missing'
    | 'audit/entry-malformed'
    | 'audit/hash-changed'
    | 'audit/root-changed'
    | 'audit/cut-off'
    | 'audit/checkpoint'
    | 'audit/seal'
    | 'audit/unknown-key'
    | 'audit/content-changed'
    | 'audit/content-missing'
    | 'audit/content-foreign'
    | 'audit/removal'
  /** The index of the first log entry that has the problem. `to` is the index of the last such entry. */
  readonly from: number
  readonly to: number
  readonly text: string
}

/** Maximum number of findings that are listed. Further ones are only counted. */
export const MAX_FINDINGS = 100

interface Found {
  readonly code: VerificationFinding['code']
  readonly from: number
  to: number
  readonly why: string
}

/** Collects up to `MAX_FINDINGS` verification findings, merging those of adjacent entries with the same problem. */
export class FindingCollector {
  readonly #listed: { found: Found; says: 'which' | 'all' }[] = []
  readonly #last = new Map<VerificationFinding['code'], Found>()
  #count = 0

  get count(): number {
    return this.#count
  }

  has(code: VerificationFinding['code']): boolean {
    return this.#last.has(code)
  }

  /** Reports a problem with one entry. The finding's text is `why`, prefixed with the entry's index. */
  at(code: VerificationFinding['code'], index: number, why: string): void {
    const last = this.#last.get(code)
    if (last?.why === why && last.to === index - 1) last.to = index
    else this.#add({ code, from: index, to: index, why }, 'which')
  }

  /** Reports a problem with the entries `from` to `to`. Unlike `at`, it adds no prefix to the text. */
  over(code: VerificationFinding['code'], from: number, to: number, text: string): void {
    this.#add({ code, from, to, why: text }, 'all')
  }

  #add(found: Found, says: 'which' | 'all'): void {
    this.#count++
    this.#last.set(found.code, found)
    if (this.#listed.length < MAX_FINDINGS) this.#listed.push({ found, says })
  }

  list(): VerificationFinding[] {
    return this.#listed.map(({ found: { why, ...where }, says }) => ({
      ...where,
      text: says === 'all' ? why : `${formatRange(where)}: ${why}`,
    }))
  }
}

function formatRange({ from, to }: { from: number; to: number }): string {
  return from === to ? `entry ${from}` : `entries ${from} to ${to}`
}
