/** Seeded generators of biological sequences, in FASTA format. */

const AMINO_ACIDS = 'ARNDCQEGHILKMFPSTWYV'
const BASES = 'ACGT'
const LINE_LENGTH = 80

/** Returns numbers in [0, 1), the same on every machine. */
export type Random = () => number

/** A 32-bit xorshift generator. The seed must not be 0. */
export function seededRandom(seed: number): Random {
  let state = seed
  return () => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return (state >>> 0) / 2 ** 32
  }
}

/** An aligned protein family that evolved along a random tree, with conserved sites, variable sites and gaps. */
export function generateProteinAlignment(count: number, columns: number): string {
  const random = seededRandom(0x5eed0001)
  const rates = Array.from({ length: columns }, () => -Math.log(1 - random()))
  const evolve = (parent: readonly string[]): string[] => {
    const branchLength = 0.01 + 0.06 * random()
    return rates.map((rate, column) => {
      if (random() >= rate * branchLength) return parent[column] as string
      return random() < 0.05 ? '-' : pick(AMINO_ACIDS, random)
    })
  }
  const leaves = [rates.map(() => pick(AMINO_ACIDS, random))]
  while (leaves.length < count) {
    const index = Math.floor(random() * leaves.length)
    const parent = leaves[index] as string[]
    leaves[index] = evolve(parent)
    leaves.push(evolve(parent))
  }
  return leaves.map((leaf, index) => fasta(`protein${index}`, leaf.join(''))).join('')
}

/** A genome of diverged copies of the DNA in a FASTA file, so that it keeps real genes and codon usage. */
export function generateGenomeFromTemplate(template: string, length: number): string {
  const random = seededRandom(0x5eed0002)
  const dna = template.replace(/^>.*$/gm, '').replace(/\s/g, '')
  const bases = Array.from({ length }, (_, at) =>
    random() < 0.01 ? pick(BASES, random) : dna[at % dna.length],
  )
  return fasta('genome', bases.join(''))
}

/** A random reference, and nanopore-like reads of both its strands with 9 % errors. */
export function generateLongDnaReads(
  referenceLength: number,
  count: number,
): { reference: string; reads: string } {
  const random = seededRandom(0x5eed0003)
  const reference = Array.from({ length: referenceLength }, () => pick(BASES, random))
  const withError = (base: string): string => {
    const draw = random()
    if (draw < 0.03) return ''
    if (draw < 0.06) return base + pick(BASES, random)
    return draw < 0.1 ? pick(BASES, random) : base
  }
  const reads = Array.from({ length: count }, (_, index) => {
    const length = 2_000 + Math.floor(12_000 * random())
    const start = Math.floor(random() * (referenceLength - length))
    const forward = reference.slice(start, start + length)
    const strand = random() < 0.5 ? forward : forward.reverse().map(complement)
    return fasta(`read${index}`, strand.map(withError).join(''))
  })
  return { reference: fasta('reference', reference.join('')), reads: reads.join('') }
}

function complement(base: string): string {
  return BASES.charAt(3 - BASES.indexOf(base))
}

function pick(alphabet: string, random: Random): string {
  return alphabet.charAt(Math.floor(random() * alphabet.length))
}

function fasta(name: string, sequence: string): string {
  const lines = [`>${name}`]
  for (let at = 0; at < sequence.length; at += LINE_LENGTH) lines.push(sequence.slice(at, at + LINE_LENGTH))
  return `${lines.join('\n')}\n`
}
