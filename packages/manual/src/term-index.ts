/** An inverted index with the scores of BM25F, which weighs a term's count in each field before it saturates the sum. */

/** A part of a document, such as its heading. */
export interface Field {
  readonly terms: readonly string[]
  /** How much one occurrence of a term counts. */
  readonly weight: number
}

/** BM25's k1: the weighted count at which a term earns half of its maximum. */
const SATURATION = 2

export class TermIndex {
  /** For each term, its weighted count in each document that has it. */
  readonly #postings = new Map<string, Map<number, number>>()
  readonly #size: number

  constructor(documents: readonly (readonly Field[])[]) {
    this.#size = documents.length
    for (const [id, fields] of documents.entries())
      for (const { terms, weight } of fields)
        for (const term of terms) {
          const counts = this.#postings.get(term) ?? new Map<number, number>()
          this.#postings.set(term, counts.set(id, (counts.get(id) ?? 0) + weight))
        }
  }

  has(term: string): boolean {
    return this.#postings.has(term)
  }

  /** Returns the inverse document frequency of a term. */
  measureRarity(term: string): number {
    const count = this.#postings.get(term)?.size ?? 0
    return Math.log(1 + (this.#size - count + 0.5) / (count + 0.5))
  }

  /** Returns how strongly each document with a term is about it, from 0 to 1. */
  *findDocuments(term: string): Iterable<[id: number, strength: number]> {
    for (const [id, count] of this.#postings.get(term) ?? []) yield [id, count / (count + SATURATION)]
  }
}
