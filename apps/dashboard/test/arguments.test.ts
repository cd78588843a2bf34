import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { joinArguments, splitArguments } from '../src/job/arguments.ts'

describe('splitArguments', () => {
  it.each([
    ['', []],
    ['  -k 3\t{} ', ['-k', '3', '{}']],
    [`--name="a b" '' 'say "x"' “c d”`, ['--name=a b', '', 'say "x"', 'c d']],
    ['\\d+ $HOME *', ['\\d+', '$HOME', '*']],
    ['"open', undefined],
  ])('DSH-1 splits the line %j into arguments, or rejects it if a quote is not closed', (line, args) => {
    expect(splitArguments(line)).toEqual(args)
  })

  it('DSK-8 restores the arguments of a job that is repeated', async () => {
    const word = fc.string({ unit: fc.constantFrom(...`a{ \t'"“”„\\`) })
    await fc.assert(
      fc.property(fc.array(word), (args) => void expect(splitArguments(joinArguments(args))).toEqual(args)),
    )
  })

  it('DSH-1 keeps the text between single quotes unchanged, as one argument', async () => {
    const words = fc.array(fc.string().filter((word) => !word.includes("'")))
    await fc.assert(
      fc.property(words, (args) => {
        expect(splitArguments(args.map((word) => `'${word}'`).join(' '))).toEqual(args)
      }),
    )
  })
})
