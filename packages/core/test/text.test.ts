import { describe, expect, it, vi } from 'vitest'
import { completeWebAddress, decodeText, escapeTerminalText } from '../src/text.ts'

const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')

describe('decodeText', () => {
  it.each(['naïve café\r\n', 'Привет всем вам, мои дорогие друзья и коллеги\r\n'])(
    'CLI-1 reads %j in UTF-8 and UTF-16, with and without a byte order mark',
    (text) => {
      const files = [text, `\ufeff${text}`].flatMap((one) => [
        Buffer.from(one),
        utf16(one),
        utf16(one).swap16(),
      ])
      expect(files.map((file) => decodeText(file))).toEqual(files.map(() => text))
    },
  )

  it('CLI-1 reports that it guesses Windows-1252', () => {
    const onGuess = vi.fn()
    expect(decodeText(Buffer.from('5 €'), undefined, onGuess)).toBe('5 €')
    expect(onGuess).not.toHaveBeenCalled()
    expect(decodeText(Buffer.from('93352080e994', 'hex'), undefined, onGuess)).toBe('“5 €é”')
    expect(onGuess).toHaveBeenCalledOnce()
  })

  it.each(['', 'a', 'a,b\n1,\0\n', `${'\0'.repeat(99)}{"log":1}`])(
    'CLI-1 does not take %j for UTF-16',
    (text) => {
      expect(decodeText(Buffer.from(text))).toBe(text)
    },
  )
})

describe('escapeTerminalText', () => {
  it.each([
    ['Persian', 'می\u200cخواهم PDF\u200cها'],
    ['Hindi', 'क्\u200dष क्\u200cष'],
    ['emoji', '👩🏽\u200d🔬 🏳\ufe0f\u200d🌈 👨\u200d👩\u200d👧'],
    ['a regional flag', '🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}'],
  ])('CLI-1 leaves %s alone', (_, text) => {
    expect(escapeTerminalText(text)).toBe(text)
  })

  it.each([
    'La\u200cb',
    'Ла\u200dб',
    '\u200d',
    'م\u200c\u200c',
    'م\u202e',
    'a\u{e0061}',
    'a\u2028',
    '\x1b[2J',
  ])('CLI-1 escapes the one hidden character of %j', (text) => {
    expect(escapeTerminalText(text).match(/\\u\{/g)).toHaveLength(1)
  })
})

it.each([
  ['example.org', 'https://example.org'],
  [' lab.example:8443/help?a=1 ', 'https://lab.example:8443/help?a=1'],
  ['münchen.example/über uns', 'https://xn--mnchen-3ya.example/%C3%BCber%20uns'],
  ['https://例え.example', 'https://xn--r8jz45g.example/'],
  ...['http://example.org', 'javascript:alert(1.5)', 'me@example.org', '../a.b', 'two words', ''].map(
    (text) => [text, text],
  ),
])('CLI-1 completes the address %j to %j', (typed, address) => {
  expect(completeWebAddress(typed)).toBe(address)
})
