import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import {
  argumentsOf,
  type CatalogNode,
  generateSources,
  PAGE_AREAS,
  readCatalog,
  WINDOW_AREAS,
} from '../scripts/catalogs.ts'
import { createMessages } from '../src/i18n/catalog.ts'
import { LANGUAGES, selectLanguage } from '../src/i18n/languages.ts'

const AREAS = [...WINDOW_AREAS, ...PAGE_AREAS]

function flatten(node: CatalogNode, path = ''): [path: string, message: string][] {
  if (typeof node === 'string') return [[path, node]]
  return Object.entries(node).flatMap(([key, child]) => flatten(child, `${path}.${key}`))
}

describe('the language files', () => {
  const english = new Map(flatten(readCatalog(AREAS, 'en')))

  it('DSK-5 have current types (npm run messages)', () => {
    for (const [path, content] of generateSources()) expect(readFileSync(path, 'utf8')).toBe(content)
  })

  it('DSK-5 use each top-level key in one area only', () => {
    const keys = AREAS.flatMap((area) => Object.keys(readCatalog([area], 'en')))
    expect(keys).toEqual([...new Set(keys)])
  })

  it('DSK-5 call the program Askee, not "agent", on the volunteers’ screens', () => {
    const areas = AREAS.filter(({ name }) => name !== 'researcher')
    expect(flatten(readCatalog(areas, 'en')).filter(([, message]) => /\bagent/i.test(message))).toEqual([])
  })

  it('DSK-5 avoid the words campaign, fuel and trap', () => {
    expect([...english.values()].filter((message) => /\b(campaign|fuel|trap)/i.test(message))).toEqual([])
  })

  it.each(Object.keys(LANGUAGES))('DSK-5 in %s are complete', (language) => {
    const translated = new Map(flatten(readCatalog(AREAS, language)))
    expect([...english].filter(([path, message]) => message !== '' && !translated.get(path))).toEqual([])
  })

  it.each(Object.keys(LANGUAGES))(
    'DSK-5 in %s have valid messages with the English arguments',
    (language) => {
      const names = (message: string): string[] => [...argumentsOf(message).keys()].sort()
      for (const [path, message] of flatten(readCatalog(AREAS, language))) {
        expect(english.has(path), `${path} has no English message`).toBe(true)
        expect(names(message), path).toEqual(names(english.get(path) ?? ''))
      }
    },
  )
})

describe('messages', () => {
  const english = {
    hello: 'Hello',
    tasks: '{count, plural, one {# task} other {# tasks}}',
    share: '{done, number} of {all}',
  }
  type Messages = { hello: string; tasks(count: number): string; share(values: object): string }
  const inFrench = (translation: object): Messages => createMessages(english, 'fr', () => translation)

  it('DSK-5 follow the plural rules and the number format of their language', () => {
    const { tasks } = inFrench({ tasks: '{count, plural, one {# tâche} other {# tâches}}' })
    expect([0, 1, 2.5].map(tasks)).toEqual(['0 tâche', '1 tâche', '2,5 tâches'])
  })

  it('DSK-5 are English where the translation is missing, empty or broken', () => {
    const messages = inFrench({ hello: '', share: '{done, number} sur {tout}' })
    expect([messages.hello, messages.tasks(0), messages.share({ done: 1, all: 2 })]).toEqual([
      'Hello',
      '0 tasks',
      '1 of 2',
    ])
  })

  it('DSK-5 never interpret their arguments', () => {
    expect(inFrench({}).share({ done: 1, all: '{done} <b> #' })).toBe('1 of {done} <b> #')
  })

  it('DSK-5 are in the first preferred language that Askee has', () => {
    expect(selectLanguage([null, 'fry', 'pt-BR', 'de'])).toBe('pt')
    expect(selectLanguage(['zh_CN'])).toBe('zh')
    expect(selectLanguage(['constructor'])).toBe('en')
  })
})
