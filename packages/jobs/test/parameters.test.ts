import * as fc from 'fast-check'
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
    ['comments', 'id,site\n# first batch\n007,Zürich\n#later\n1e5,"a, b"\n'],
    ["R's write.table", '"id" "site"\n"007" "Zürich"\n"1e5" "a, b"\n'],
    ['padded cells', 'id , site\n 007 , Zürich\n1e5, "a, b"\n'],
  ])('CMP-9 is parsed to the same cells when saved with %s', (_, content) => {
    const expected = [
      ['id', 'site'],
      ['007', 'Zürich'],
      ['1e5', 'a, b'],
    ]
    expect([cellsOf(content), cellsOf(content, ['site'])]).toEqual([expected, expected])
  })

  it.each([
    ['"id" "n"\n"1" "A" 0.5\n', 'column1|id|n / 1|A|0.5'],
    ['"id","n"\n"1",7,5\n', 'column1|id|n / 1|7|5'],
    ['id\tn\ng1\tA\t5\n', 'column1|id|n / g1|A|5'],
    ['n\n0,5\n1\n', 'n / 0,5 / 1'],
    ['id,note,n\nA,"two\nlines, ""quoted""",1\n', 'id|note|n / A|two\nlines, "quoted"|1'],
    ['#color,n\n#ff0000,1\n', '#color|n / #ff0000|1'],
    ['how,n\nmin,5\nmax,5\nmean,5\nsum,5\n', 'how|n / min|5 / max|5 / mean|5 / sum|5'],
  ])('CMP-11 is read as its author meant %j', (content, expected) => {
    for (const wanted of [[], ['n']])
      expect(
        cellsOf(content, wanted)
          .map((cells) => cells.join('|'))
          .join(' / '),
      ).toBe(expected)
  })

  it('CMP-11 never loses a row to stray quotation marks', async () => {
    const notes = fc.array(fc.string({ unit: fc.constantFrom(...'"x '), maxLength: 3 }), { minLength: 1 })
    const property = fc.property(notes, (cells) => {
      let rows: (readonly string[])[]
      try {
        rows = cellsOf(`id,note,n\n${cells.map((cell, i) => `S${i},${cell},${i}\n`).join('')}`, ['id', 'n'])
      } catch (error) {
        return void expect(error).toMatchObject({ code: 'cli/usage' })
      }
      expect(rows.slice(1).map(([id, , n]) => [id, n])).toEqual(cells.map((_, i) => [`S${i}`, `${i}`]))
    })
    await fc.assert(property, { seed: 1, numRuns: 300 })
  })

  it('CMP-9 may start with a title row, because the header is recognized by the column names that the command uses', () => {
    expect(cellsOf('Samples\nid\n1\n', ['ID'])).toEqual([['id'], ['1']])
  })

  it.each([
    ['a,b\n1,2,3\n', /line 2: the row has 3 cells/],
    ['a,b\n1,"2\n3,4\n', /line 2: a quotation mark is not closed/],
    ['a,b,c\n\nS1,"cut,1\nS2,ok,2\nS3,"fine",3\n', /line 3: a quotation mark is not closed/],
    ['a,b,c\nS1,",1\nS2,",2\n', /line 2: a quotation mark is not closed/],
    ['"id","n"\n"A",0,5\n"B",1,5\n', /line 2: the row has 3 cells/],
    ['a,b\n', /no rows/],
    ['', /empty/],
    ['PK\x03\x04', /is a workbook/],
  ])('CMP-9 is refused with a specific error if its content is %j', (content, message) => {
    expect(() => cellsOf(content)).toThrow(message)
  })

  it('CMP-9 is either parsed into rows of equal width or refused with a usage error, whatever text it contains', async () => {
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
    await fc.assert(property, { seed: 1, numRuns: 200 })
  })
})

describe('--sweep', () => {
  it.each([
    ['1..3,10', '1 2 3 10'],
    ['{1..3}', '1 2 3'],
    ['{a,b}', 'a b'],
    ['08..10', '08 09 10'],
    ['1..-3..2', '1 -1 -3'],
    ['0..0.3..0.1', '0.0 0.1 0.2 0.3'],
    ['0.10,1e-3,../a', '0.10 1e-3 ../a'],
  ])('CMP-9 expands %s', (list, values) => {
    expect(parseSweep(`x=${list}`)).toMatchObject([{ name: 'x', values: values.split(' ') }])
  })

  it.each(['x', 'x=1,,2', 'x=0.1..0.5', 'x=1..5..0', 'x=1..1e3', 'x=1..99999999999'])(
    'CMP-9 refuses %s',
    (text) => {
      expect(() => parseSweep(text)).toThrow(expect.objectContaining({ code: 'cli/usage' }))
    },
  )
})
