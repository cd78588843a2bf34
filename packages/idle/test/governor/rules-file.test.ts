import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  DEFAULT_RULES,
  decodeRulesFile,
  findRuleWarnings,
  formatRulesFile,
  MINUTES_PER_DAY,
  MINUTES_PER_WEEK,
  mergeSpans,
  parseRulesFile,
  type Rules,
  rulesSchema,
  totalMinutes,
} from '../../src/governor/rules/index.ts'

const NIGHTS = [0, 1, 2, 3, 4].map((day) => ({
  from: day * MINUTES_PER_DAY + 22 * 60,
  to: (day + 1) * MINUTES_PER_DAY + 6 * 60,
}))

function refusal(text: string): string {
  try {
    return `read as ${JSON.stringify(parseRulesFile(text))}`
  } catch (error) {
    return (error as Error).message
  }
}

describe('the rules file', () => {
  it.each([' ', ';', ' ;', '\t'])(
    'GOV-3 is parsed quickly even if a line contains thousands of repetitions of %j',
    (filling) => {
      const text = `battery${filling.repeat(90_000 / filling.length)}x`
      const begun = process.threadCpuUsage().user
      expect(refusal(text)).toMatch(/^line 1: /)
      expect(refusal(`Mon: 1-2${filling.repeat(90_000 / filling.length)}x`)).toMatch(/^line 1: /)
      expect(process.threadCpuUsage().user - begun).toBeLessThan(1_000_000)
    },
  )

  it('GOV-3 parses to the same rules whether written in English or German, with 12- or 24-hour times, or as CSV', () => {
    const meant: Rules = { ...DEFAULT_RULES, hours: mergeSpans(NIGHTS), battery: 25 }
    const files = [
      'Mon-Fri: 22:00-6:00\nbattery: 25 %',
      '\uFEFFMonday - Friday: 22:00-06:00;\r\nBattery = 25%;\r\n',
      'Montag bis Freitag: 22 Uhr bis 6 Uhr\rbattery: 25 Prozent',
      '; Nachts\nMo; Di; Mi; Do; Fr = 22.00–6.00\nBATTERY: 25',
      'Monday to Friday from 10 PM to 6 AM\nbattery: 25 %',
      'Mo-Fr von 22:00 bis 6:00 Uhr\nAkku: 25 %',
      '# at night\nweekdays 10pm-6am\nbattery: 25.0 % # or less',
      'Mondays, Tues., Wed, Thurs and Friday 10:00 p.m. to 6:00 a.m.\nbattery: 25 percent',
      'werktags: 22h-6h\nbattery: 25,0 %',
      // CSV, as a spreadsheet exports it.
      'Mon-Fri;22:00-6:00\r\nbattery;25 %\r\naway;normal\r\n',
      'Mon-Fri,22:00-6:00\nbattery,25\nmetered, wait',
      '"Mon-Fri";"22:00-6:00"\r\n"Akku";"25 %"\r\n',
      // Non-breaking spaces, as pasted from a web page.
      'Mon\u00a0to\u00a0Fri: 22:00\u2009–\u20096:00\nbattery: 25\u202f%\nnot\u00a0beside: off',
    ]
    for (const file of files) expect(parseRulesFile(file), file).toEqual(meant)
  })

  it('GOV-3 may put quotes around a program name', () => {
    expect(parseRulesFile('not beside: steam, "Final Cut Pro"').programs).toEqual(['steam', 'Final Cut Pro'])
    expect(parseRulesFile("not beside: 'mygame', ‘obs’, Baldur's").programs).toEqual([
      'mygame',
      'obs',
      "Baldur's",
    ])
  })

  it.each(['09:00-05:00', '12:30pm-12:15pm', '11am-10am'])(
    'GOV-3 keeps the working hours %s when it is written and read back',
    (times) => {
      const rules = parseRulesFile(`Sun: ${times}`)
      expect(parseRulesFile(formatRulesFile(rules))).toEqual(rules)
    },
  )

  it('GOV-3 may be encoded in UTF-8, UTF-16 or Windows-1252', () => {
    const text = 'täglich: 22:00-6:00'
    const utf16 = Buffer.from(`\uFEFF${text}`, 'utf16le')
    const files = [
      Buffer.from(text),
      Buffer.from(`\uFEFF${text}`),
      utf16,
      Buffer.from(utf16).swap16(),
      Buffer.from(text, 'latin1'),
    ]
    for (const file of files)
      expect(totalMinutes(parseRulesFile(decodeRulesFile(file)).hours)).toBe(7 * 8 * 60)
  })

  it.each([
    ['Monntag: 22-6', 'line 1: "Monntag" is neither a day nor a rule'],
    ['\n\nMon: 25:00-6:00', 'line 3: "25:00-6:00" is not a time of day'],
    ['Mon: 22:00', 'line 1: "22:00" is not a time of day'],
    ['Mon: 6-6', 'line 1: "6-6" ends when it begins'],
    ['not beside: steam; battery: 50 %', 'line 1: "battery" begins another rule. Write one rule per line.'],
    ['Mo-Fr: 22:00-6:00; Sa, So: ganztägig', 'line 1: "So" begins another rule'],
    ['Mon: 8-10pm', 'line 1: "8-10pm" can be read in two ways'],
    ['Mon: 10pm-6', 'line 1: "10pm-6" can be read in two ways'],
    ['Mon: 9-5', 'line 1: "9-5" can be read in two ways'],
    ['Mon-Fri: 9:00-5:00', '"9:00-5:00" can be read in two ways'],
    ['Mon: 9:30-5', '"9:30-5" can be read in two ways'],
    ['battery: 1', 'Write 100 % or 1 %.'],
    ['weekdays 12 to 6', 'line 1: "12 to 6" can be read in two ways'],
    ['Mon: 9-12, 1-5', 'line 1: "1-5" can be read in two ways'],
    ['battery: 0.5', 'line 1: "0.5" can be read in two ways. Write 50 % or 0.5 %.'],
    ['memory: 0,8', 'Write 80 % or 0.8 %.'],
    ['away: 1.0', 'Write 100 % or 1 %.'],
    ['here: 0.07', 'Write 7 % or 0.07 %.'],
    ['cpu: 0.2 for 5 min', 'Write 20 % or 0.2 %.'],
    ['battery: never', 'Write 100 % to work only on mains power, or off'],
    ['Mon: 13pm-14pm', 'line 1: "13pm-14pm" is not a time of day'],
    ['Mo, Xy: 1-2', 'line 1: "xy" is not a day'],
    ['Mon-Wed: 1-2\r\nTuesday: 3-4', 'line 2: Line 1 already covers the same'],
    ['battery: 130 %', 'line 1: "130 %" cannot be understood. Write a number from 0 to 100 %'],
    ['battery: 30 % for ever', 'line 1: "30 % for ever" cannot be understood'],
    ['away after: soon', 'line 1: "soon" cannot be understood. Write a time such as 10 min.'],
    ['colour: green', 'line 1: "colour" is neither a day nor a rule'],
    ['temperature: 20 °C', 'line 1: "20 °C" cannot be understood. Write a number from 30 to 110 °C'],
  ])('GOV-3 is rejected, with the line number and the cause, if it contains %j', (file, reason) => {
    expect(refusal(file)).toContain(reason)
  })

  it.each([
    ['Mon: 09:00-05:00', ['unclear/hours']],
    ['not beside: mygame obs', ['unmatched/space']],
    ['not beside: /opt/My Game/run\nbattery: 1 %', []],
    ['Sun: 10am-6am', ['unclear/hours']],
    ['battery: 0.5 %', ['unclear/fraction']],
    ['network: 0', ['never/low-threshold']],
    ['memory: 8', ['never/low-threshold']],
    ['not beside: steam*', ['unmatched/wildcard']],
    ['not beside: /usr/bin/node', ['fights/own-programs']],
    ['Mon: 22-6\nTue: 9-17\nWed: 1-5, 9-12\nThu: 9-0\nSat: 13-5\nnetwork: 0.5', []],
  ])('GOV-3 with the text %j is accepted with the warnings %j', (file, warnings) => {
    expect(findRuleWarnings(parseRulesFile(file))).toEqual(warnings)
  })

  it('GOV-3 causes a warning if it names a program but the agent cannot list running programs', () => {
    const past = { temperature: null, worked: null, seesPrograms: false }
    expect(findRuleWarnings(parseRulesFile('not beside: steam'), past)).toEqual(['unmatched/unsupported'])
    expect(findRuleWarnings(DEFAULT_RULES, past)).toEqual([])
  })

  it('GOV-3 may contain ambiguous lines if it is read with the `read-literally` option', () => {
    expect(parseRulesFile('Mon: 9-5\nbattery: 0.5', 'read-literally')).toMatchObject({
      hours: [{ from: 9 * 60, to: MINUTES_PER_DAY + 5 * 60 }],
      battery: 0.5,
    })
  })

  it('GOV-3 is rejected with a list of all its invalid lines', () => {
    expect(refusal('a: 1\nbattery: 20 %\nb: 2').split('\n')).toEqual([
      expect.stringContaining('line 1'),
      expect.stringContaining('line 3'),
    ])
  })

  it('GOV-3 preserves arbitrary rules when it is written and read back', async () => {
    const minute = fc.integer({ min: 0, max: MINUTES_PER_WEEK })
    const span = fc
      .tuple(minute, minute)
      .filter(([a, b]) => a !== b)
      .map(([a, b]) => ({ from: Math.min(a, b), to: Math.max(a, b) }))
    const percent = fc.integer({ min: 0, max: 100 })
    const limit = fc.option(percent)
    const minutes = fc.integer({ min: 0, max: 1440 })
    const rules: fc.Arbitrary<Rules> = fc.record({
      hours: fc.array(span, { maxLength: 12 }).map(mergeSpans),
      away: percent,
      here: percent,
      awayAfter: minutes,
      processor: limit,
      processorFor: minutes,
      network: fc.option(fc.nat(1000)),
      networkFor: minutes,
      memory: limit,
      battery: limit,
      temperature: fc.option(fc.integer({ min: 30, max: 110 })),
      metered: fc.constantFrom('work', 'wait'),
      programs: fc.uniqueArray(fc.constantFrom('steam', 'obs', 'Final Cut Pro'), { maxLength: 3 }),
    })
    await fc.assert(
      fc.property(rules, (any) => {
        const { processorFor, networkFor, ...read } = parseRulesFile(formatRulesFile(rulesSchema.parse(any)))
        const { processorFor: a, networkFor: b, ...meant } = any
        expect(read).toEqual(meant)
        // The quiet time of a disabled threshold is not written.
        if (any.processor !== null) expect(processorFor).toBe(a)
        if (any.network !== null) expect(networkFor).toBe(b)
      }),
      { seed: 11, numRuns: 500 },
    )
  })
})

describe('the rules for sleep and traffic', () => {
  it.each([
    ['Stay Awake = YES', { stayAwake: true }],
    ['wach bleiben;ja', { stayAwake: true }],
    ['stay awake: no\ntraffic: off', {}],
    ['traffic: 20 GB a month', { traffic: 20 }],
    ['Datenvolumen: 1,5GB/Monat', { traffic: 1.5 }],
    ['traffic,1234 mb', { traffic: 1.234 }],
    ['traffic: 2 TB', { traffic: 2000 }],
  ])('GOV-3 GOV-8 are read from %j, and written back', (text, expected) => {
    const rules = parseRulesFile(text)
    expect(rules).toStrictEqual({ ...DEFAULT_RULES, ...expected })
    expect(parseRulesFile(formatRulesFile(rules))).toStrictEqual(rules)
  })

  it.each(['traffic: 20', 'traffic: 0 GB', 'traffic: 1,500 MB', 'traffic: 5 GB a day', 'stay awake: maybe'])(
    'GOV-3 refuse %j with advice',
    (text) => expect(() => parseRulesFile(text)).toThrow(/line 1: .* Write /),
  )
})
