import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { parseSweep } from '../src/parameters/sweep.ts'
import { parseTable } from '../src/parameters/table.ts'
import { emit } from './context.ts'

function cellsOf(content: string | Uint8Array, wanted: string[] = []): (readonly string[])[] {
  const { columns, rows } = parseTable(Buffer.from(content), 't.csv', wanted, emit)
  return [columns, ...rows.map(({ cells }) => cells)]
}

describe('the table of --params', () => {
  const plain = 'id,site\n007,Zürich\n1e5,"a, b"\n'
  it.each([
    ['commas', plain],
    ['semicolons, a byte order mark and CRLF', '\ufeffid;site\r\n007;Zürich\r\n1e5;a, b\r\n'],
    ['tabs in UTF-16', Buffer.from('\ufeffid\tsite\n007\tZürich\n1e5\ta, b', 'utf16le')],
    ['Windows-1252', Buffer.from(plain, 'latin1')],
    ['a title and empty rows', 'Samples of May;;\n;;\nid;site;\n\n007;Zürich;\n;;\n1e5;a, b;\n'],
    ["Excel's sep line", 'sep=|\nid|site\n007|Zürich\n1e5|a, b\n'],
    ['padded cells', 'id , site\n 007 , Zürich\n1e5, "a, b"\n'],
  ])('CMP-9 is parsed to the same cells when saved with %s', (_, content) => {
    const expected = [
      ['id', 'site'],
      ['007', 'Zürich'],
      ['1e5', 'a, b'],
    ]
    expect([cellsOf(content), cellsOf(content, ['site'])]).toEqual([expected, expected])
  })

  it('CMP-9 may start with a title row, because the header is recognized by the column names that the command uses', () => {
    expect(cellsOf('Samples\nid\n1\n', ['ID'])).toEqual([['id'], ['1']])
  })

  it.each([
    ['a,b\n1,2\n\n3\n', /line 4: the row has 1 cell, but the header in line 1 has 2/],
    ['a,b\n1,2,3\n', /line 2: the row has 3 cells/],
    ['a,b\n1,"2\n3,4\n', /line 2: a quotation mark is not closed/],
    ['a,a\n1,2\n', /line 1: two columns are called a/],
    ['a,b\n', /no rows/],
    ['', /empty/],
    ['PK\x03\x04', /is a workbook/],
  ])('CMP-9 is refused with a specific error if its content is %j', (content, message) => {
    expect(() => cellsOf(content)).toThrow(message)
  })

  it('CMP-9 is either parsed into rows of equal width or refused with a usage error, whatever text it contains', () => {
    const text = fc.string({ unit: fc.constantFrom(...'ab1,;\t"\r\n ') })
    const property = fc.property(text, (content) => {
      let widths: number[]
      try {
        widths = cellsOf(content).map(({ length }) => length)
      } catch (error) {
        return void expect(error).toMatchObject({ code: 'cli/usage' })
      }
      expect(new Set(widths).size).toBe(1)
    })
    fc.assert(property, { seed: 1, numRuns: 200 })
  })
})

describe('--sweep', () => {
  it.each([
    ['1..3,10', '1 2 3 10'],
    ['08..10', '08 09 10'],
    ['1..-3..2', '1 -1 -3'],
    ['0..0.3..0.1', '0.0 0.1 0.2 0.3'],
    ['0.10,1e-3,../a', '0.10 1e-3 ../a'],
  ])('CMP-9 expands %s', (list, values) => {
    expect(parseSweep(`x=${list}`)).toEqual([{ name: 'x', values: values.split(' ') }])
  })

  it.each(['x', 'x=1,,2', 'x=0.1..0.5', 'x=1..5..0', 'x=1..1e3', 'x=1..99999999999'])(
    'CMP-9 refuses %s',
    (text) => {
      expect(() => parseSweep(text)).toThrow(expect.objectContaining({ code: 'cli/usage' }))
    },
  )
})
