import { InputWriter, readTexts } from '../wire.ts'
import { defineWorkload } from '../workload.ts'

export const lucasLehmer = defineWorkload({
  name: 'lucas-lehmer',
  kind: 'scientific-compute',
  purpose: 'Tests whether numbers of the form 2^p - 1 are prime.',
  limits: { fuel: 50_000_000_000n, outputBytes: 64 },
  // The exponents that give primes are from OEIS A000043. The residue for p = 9697 is a published value. The other residues
  // were computed with an independent BigInt implementation (see the tests).
  sizes: {
    small: byExponent({ 521: 'prime', 523: '42154e4ab2f76faf', 607: 'prime' }),
    default: byExponent({
      1277: '5613a480590e78ba',
      1279: 'prime',
      2203: 'prime',
      2281: 'prime',
      3217: 'prime',
      4219: 'c37053aa065553ee',
      4253: 'prime',
      4423: 'prime',
    }),
    full: byExponent({ 9689: 'prime', 9697: 'a23dad2328692889', 9941: 'prime' }),
  },
  *plan({ exponents }) {
    const outputs = yield exponents.map((p) => new InputWriter().u32(p).finish())
    const expected = '"prime" or a residue of 16 hexadecimal digits'
    return describe(exponents, readTexts(outputs, expected, /^(?:prime|[0-9a-f]{16})$/))
  },
})

/** Builds a size from the expected result for 2^p − 1, by exponent p. */
function byExponent(verdicts: Readonly<Record<number, string>>) {
  const exponents = Object.keys(verdicts).map(Number)
  return { exponents, answer: describe(exponents, Object.values(verdicts)) }
}

function describe(exponents: readonly number[], verdicts: readonly string[]): string {
  return exponents.map((p, i) => `M${p} ${verdicts[i]}`).join(', ')
}
