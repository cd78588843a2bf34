/** Generates the input of interpreter.F90. A case is a list of statements, and starts without a file. */
import type { Random } from '@askee/core'
import { seededRandom } from '@askee/core/testing'

export type Statement = readonly (string | number)[]

const words = (text: string): string[] => text.trim().split(/\s+/)

const INTEGERS = words(
  '0 1 -1 +5 42 007 -0 123456 32767 32768 -32768 2147483647 2147483648 -2147483648 9876543210123',
)
const REALS =
  words(`0.0 -0.0 1. .5 -.25 +3.75 0.1 2.5 0.05 9.9996 99.5 1e3 1E-3 1.5d2 1.5D+02 2q1 1.5+3 1.5-3 0.000123456
  123456.789 6.02e23 1e-30 1e38 1e39 1e-42 1e-50 1d300 1d-300 1e400 3.14159265358979323846 NaN nan Inf -inf +Infinity`)
const LOGICALS = words('T F t f .true. .FALSE. .t .f. true false Tuesday')
const STRINGS = words(
  `a abc abcdefghij 'abc' "abc" 'it''s' "a,b" 'a/b' '' x1 12ab it's a.b a=b a&b a!b a*b (a)`,
)
const COMPLEXES = [...words('(1,2) (1.5,-2.5) (1e3,.5) (nan,inf)'), '( 1 , 2 )', '(1,~2)']
/** Missing values, and what else stands in real tables. */
const ODD =
  words(`. .. ... - + -. +. e5 d E D1 .e5 1e 1e+ 1d 1.5e- NA N/A n.a. null ? * *** # #1 ! 1.2.3 1-2 1x 12% $5 <1 1_000
  1:30 1;2 2020-01-31 1/2 0x10 '1' "2.5" 1.0 1.5 yes no i info nano (1) (1,2 (,) 0*1 1e5.0 1'`)
const VALUES: Readonly<Record<string, readonly string[]>> = {
  i: INTEGERS,
  h: INTEGERS,
  j: INTEGERS,
  r: [...REALS, ...INTEGERS],
  d: [...REALS, ...INTEGERS],
  z: COMPLEXES,
  l: LOGICALS,
  a: STRINGS,
}

/** After these statements, gfortran reports an old size, adds an empty line, or fills the file with zeros. */
const NOT_AFTER: Readonly<Record<string, readonly unknown[]>> = {
  'inquire-size': ['write-part'],
  backspace: ['write-part', 'endfile'],
  endfile: ['read-part', 'endfile'],
  'write-part': ['endfile'],
}

export class CaseGenerator {
  readonly #random: Random

  constructor(seed: number) {
    this.#random = seededRandom(seed)
  }

  #between(min: number, max: number): number {
    return min + this.#random.below(max - min + 1)
  }

  #happens(probability: number): boolean {
    return this.#random.below(1000) < probability * 1000
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#between(0, choices.length - 1)] as T
  }

  /** Returns one of the choices with this probability, and otherwise the usual one. */
  #rarely(probability: number, choices: readonly string[], usual = ''): string {
    return this.#happens(probability) ? this.#pick(choices) : usual
  }

  #value(kind: string): string {
    return this.#rarely(0.1, ODD, this.#pick(VALUES[kind] ?? []))
  }

  /** Returns a kind of the interpreter, and the kinds of its items. */
  #kinds(): [kind: string, items: string[]] {
    const kind = this.#pick([...'iihjrrddzlaamm'])
    return [kind, kind === 'm' ? [...'iarl'] : [kind, kind, kind]]
  }

  #descriptor(kind: string, isOutput: boolean): string {
    const width = this.#between(1, 14)
    const digits = this.#between(0, Math.min(width, 7))
    const [w, d] = [isOutput ? this.#rarely(0.15, ['0'], `${width}`) : width, Math.max(digits, 1)]
    if (kind === 'a') return this.#pick(['a', `a${width}`, `g${width}.${d}`])
    if (kind === 'l') return this.#pick([`l${width}`, `g${width}.${d}`])
    if ('ihj'.includes(kind))
      return this.#rarely(
        0.3,
        [`i${w}.${digits}`, `z${w}`, `o${w}`, `b${w}`, `z${w}.${digits}`, `g${w}.${d}`],
        `i${w}`,
      )
    const exponent = this.#rarely(0.2, ['e1', 'e2', 'e3'])
    const scientific = `${this.#pick(['e', 'es', 'en', 'g'])}${width + 4}.${d}${exponent}`
    return this.#pick([
      `f${w}.${digits}`,
      `f${w}.${digits}`,
      scientific,
      scientific,
      `d${width + 4}.${d}`,
      `${this.#pick(['g', 'es', 'e'])}${w}.${d}`,
    ])
  }

  listRead(): Statement[] {
    const [kind, items] = this.#kinds()
    const isFile = this.#happens(0.5)
    const separators = [
      ',',
      ', ',
      ' , ',
      '  ',
      '@',
      ',,',
      ' / ',
      ...(isFile ? ['~', '~~', ',~', '~,', '^~'] : []),
    ]
    const values = items.slice(0, this.#between(2, 12)).map((item) => {
      const value = this.#rarely(
        0.04,
        ['2*'],
        this.#rarely(kind === 'm' ? 0 : 0.08, ['1*', '2*', '3*']) + this.#value(item),
      )
      return isFile ? value : value.replace('~', '')
    })
    // gfortran takes a comma after a logical word and a blank for a null value.
    const allowed = separators.filter((separator) => !items.includes('l') || !/^\W+,/.test(separator))
    const text = values.reduce((text, value) => text + this.#rarely(0.5, allowed, ' ') + value)
    const line =
      this.#rarely(0.2, [' ', ',', '@', isFile ? '~' : '']) +
      text +
      this.#rarely(0.3, [',', ' ', ' rest', items.includes('l') ? ' /' : '/', ' ! note'])
    if (!isFile) return [['parse', kind, '*', line]]
    // At the very end of a file, gfortran misses a logical, a null value, a slash and an error.
    const isMissed = items.includes('l') || line.includes('/') || !/\d$/.test(line)
    return [['load', kind, '*', line + this.#pick(['~', '~next~', '^~next^~', isMissed ? '~' : ''])]]
  }

  formattedRead(): Statement[] {
    if (this.#happens(0.02))
      return [
        [
          'load',
          this.#pick([...'ir']),
          '(bz,3g4.0)',
          `${this.#pick(['1 2 ', ' 3  ', '    ', '-4 5'])}   1   2~`,
        ],
      ]
    const [kind, items] = this.#kinds()
    const isFile = this.#happens(0.5)
    let [format, text] = [this.#rarely(0.15, ['bn,', '1p,', '-2p,']), '']
    for (const item of kind === 'z' ? [...'rrrrrr'] : items) {
      const descriptor = this.#descriptor(item, false)
      const width = Number(/\d+/.exec(descriptor)?.[0] ?? 6)
      const value = this.#rarely(0.08, [''], /^[boz]/.test(descriptor) ? '101' : this.#value(item))
      const field = this.#happens(0.8) ? value.padStart(width) : value.padEnd(width)
      const control = this.#rarely(0.15, ['1x,', 'tr1,', isFile ? '/' : ''])
      format += `${control}${descriptor},`
      text +=
        (control === '/' ? '~' : control && ' ') + this.#rarely(0.05, [`${value},`], field.slice(0, width))
    }
    const end = isFile ? this.#pick([items.includes('l') ? '~' : '', '~', '~next~', '^~next^~']) : ' '
    return [
      [
        isFile ? 'load' : 'parse',
        kind,
        `(${format.slice(0, -1)})`,
        this.#rarely(0.3, [text.trimEnd()], text) + end,
      ],
    ]
  }

  formattedWrite(): Statement[] {
    const [kind, items] = this.#kinds()
    const pool = kind === 'a' ? words(`a abc abcdef 'a,b' "it's"`) : 'rdz'.includes(kind) ? REALS : INTEGERS
    const controls = words(
      `1x, 3x, t4, tl2, / :, sp, ss, 1p, 1p, 0p, 'text', "a""b", 2hab, ru, rd, rz, rn, rc, dc,`,
    )
    const descriptors = items
      .slice(0, kind === 'm' ? 4 : this.#between(1, 3))
      .map((item) => this.#rarely(0.25, controls) + this.#rarely(0.05, ['g0'], this.#descriptor(item, true)))
    if (kind === 'd' && this.#happens(0.1))
      descriptors.push(this.#pick(['2p,e14.5,0p', '-1p,e14.5,0p', '2p,f12.3,0p']))
    const body = descriptors.join(',') + this.#rarely(0.15, [',2x', ",' end'", ",:,' end'", '/'])
    const format = this.#rarely(0.15, [`(2(${body}))`, `('>',(${body}))`, `(*(${body}))`], `(${body})`)
    // gfortran rounds a tiny value to zero in every mode.
    const allowed = /r[ud],/.test(format) ? pool.filter((value) => !/-\d\d+$/.test(value)) : pool
    const values = [1, 2, 3].map(() => this.#pick(allowed)).join(' ')
    return [['format', kind, this.#rarely(0.1, ['*'], format), values]]
  }

  namelistRead(): Statement[] {
    const assignments = Array.from({ length: this.#between(0, 3) }, () => {
      const kind = this.#pick([...'iirrdzlaa'])
      const value = (): string => {
        const text = this.#value(kind)
        // gfortran loses its place when it looks ahead to distinguish a word from a name.
        if (kind === 'l') return this.#pick(words('T F .true. .FALSE.'))
        // gfortran skips these, where flang reports an error.
        if (/^(?:[-+?!di]|1[de]|\(,\))$/i.test(text)) return "'1'"
        return kind === 'a' && !/^['"]/.test(text) ? `"${text.replaceAll('"', '')}"` : text
      }
      const list = (): string =>
        value() + this.#pick([',', ' ', ', ', ',~', '~', ',,', ', ! note~']) + value()
      const equals = this.#pick(['=', ' = ', '= '])
      const others = [
        'k=3',
        'K = -4',
        'k=',
        'k=1,2',
        'k=1.5',
        'm=1,2,3,4',
        'm(2,1)=5',
        'm(:,2)=5,6',
        'm(1,2)=5,6',
        'm=4*0',
        'p%n=1',
        'p%x=2.5',
        'p=1,2.5',
        "a(2)(2:3)='xy'",
        'unknown=1',
        'i(4)=1',
        'i=1,2,3,4',
      ]
      const forms = [
        kind + equals + value(),
        kind + equals + list(),
        `${kind.toUpperCase()}(${this.#between(1, 3)})${equals}${value()}`,
        `${kind}(${this.#pick(['1:2', '2:', ':', '1:3:2', '1'])})${equals}${list()}`,
        `${kind}${equals}2*${value()}`,
      ]
      return (
        this.#rarely(0.25, others, this.#pick(forms)) +
        this.#pick([' ', ', ', ',', '~', ',~ ', ' ! note~', '!note~', '^~', '~~', '@'])
      )
    })
    const before = this.#rarely(0.3, [
      '! note~',
      '~',
      'A title~',
      "&other k=9 a='x/y' /~",
      '&group2 k=9 /~',
      ' ',
    ])
    const start = this.#rarely(0.2, ['&GROUP', '$group'], '&group') + this.#pick([' ', '~', '~ ', ' ! note~'])
    const end = this.#rarely(0.2, ['&end', '$end', '&END', '/ rest', ''], '/') + this.#pick(['~', '~next~'])
    return [['namelist', before + start + assignments.join('') + end]]
  }

  fileStatements(): Statement[] {
    const access = this.#pick(['sequential', 'sequential', 'sequential', 'direct', 'stream'])
    const isText = this.#happens(0.6)
    // gfortran does not cut a single byte off a stream file, so its lines have even lengths.
    const isStream = access === 'stream'
    const text = (): string => this.#pick(words(isStream ? 'a def mnopqrstu' : 'a bc def ghijkl mnopqrstuv'))
    const open = (): Statement => [
      'open',
      this.#rarely(0.4, ['old', 'new', 'replace'], 'unknown'),
      access,
      isText ? 'formatted' : 'unformatted',
      this.#rarely(0.2, ['read', 'write', 'readwrite']),
      this.#rarely(0.3, ['append', 'rewind'], 'asis'),
    ]
    const unit = isText ? 'line' : 'bytes'
    const names =
      access === 'direct'
        ? words(`write-${unit}-record write-${unit}-record read-${unit}-record read-${unit}-record`)
        : [
            ...words(
              `write-${unit} write-${unit} read-${unit} read-${unit} read-${unit} rewind rewind endfile`,
            ),
            ...(isText ? words('read-part read-list read-nothing') : []),
            // gfortran ends an unfinished line of a stream file, and keeps what follows it.
            ...(isText && access === 'sequential' ? ['write-part', 'write-list'] : []),
            ...(access === 'sequential' ? ['backspace', 'backspace'] : ['inquire-pos']),
            ...(isStream && !isText ? ['write-bytes-at', 'read-bytes-at'] : []),
          ]
    const statements: Statement[] = []
    if (isText && access !== 'direct' && this.#happens(0.6))
      statements.push([
        'create',
        this.#pick(['', 'one~two~three~', ...(isStream ? [] : ['one~~three', 'one^~two^~', '~one~'])]),
      ])
    // Without OPEN, the unit is the file fort.20.
    const isImplicit = access === 'sequential' && statements.length === 0 && this.#happens(0.2)
    statements.push(isImplicit ? [`${this.#pick(['read', 'write'])}-${unit}`, 1, text()] : open())
    for (let count = this.#between(1, 9); count > 0; count--) {
      const name = this.#rarely(
        0.15,
        ['close', 'inquire', 'inquire-size', 'flush', 'open-twice'],
        this.#pick(names),
      )
      if (statements.some(([earlier]) => NOT_AFTER[name]?.includes(earlier))) continue
      if (name === 'close') statements.push([name, this.#rarely(0.2, ['delete'], 'keep')], open())
      else statements.push([name, this.#between(1, 4), text()])
    }
    return [...statements, ['finish']]
  }
}

export const FAMILIES = [
  'listRead',
  'formattedRead',
  'formattedWrite',
  'namelistRead',
  'fileStatements',
] as const

/** Returns the line that the interpreter reads. */
export function encodeStatement(statement: Statement): string {
  return statement.map((field) => `${field}|`).join('')
}
