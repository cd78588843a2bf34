import { existsSync, readFileSync } from 'node:fs'
import { type Content, createSearch, parsePage, type Section } from '@askee/manual'
import { readPicture, readSources } from '@askee/manual/files'
import { describe, expect, it } from 'vitest'
import { createProgram } from '../../apps/cli/src/program.ts'
import { listProjectFiles } from '../../scripts/test-names.ts'

/** The files whose text can reach a user. */
const SHIPPED = /^(?:(?:apps|packages|native-sandbox)\/[\w-]+\/(?:src|bin|child|page|templates)|installers)\//
/** Comments for developers. Those that begin with `#` count as messages, because users read the installers' units. */
const COMMENT = /^\s*(?:\/\/.*|\/\*[\s\S]*?\*\/)/gm
/** A Python module's own docstring. */
const MODULE_DOCSTRING = /^"""[\s\S]*?"""/
/** `askee help` with one word, or with the first of several. Placeholders and options do not match. */
const REFERENCE = /askee\s+help\s+([a-z][\w/+-]*(?:#[\w-]+)?)/g
/** The first words of examples that show a search. */
const SEARCHES = ['only']

const sources = await readSources()
const pages = new Map(Object.entries(sources).map(([topic, text]) => [topic, parsePage(topic, text)]))
const messages = listProjectFiles()
  .filter((file) => SHIPPED.test(file) && !/\.png$|^installers\/README/.test(file) && existsSync(file))
  .map((file) => ({
    file,
    text: readFileSync(file, 'utf8').replace(COMMENT, '').replace(MODULE_DOCSTRING, ''),
  }))

function exists(target: string): boolean {
  const [topic = '', anchor] = target.split('#')
  return pages.get(topic)?.some((section) => anchor === undefined || section.anchor === anchor) ?? false
}

function listTargets(tag: 'a' | 'img', content: readonly Content[]): string[] {
  return content.flatMap((part) => {
    if (typeof part === 'string') return []
    return part.tag === tag ? [part.target ?? ''] : listTargets(tag, part.children)
  })
}

function listAllTargets(tag: 'a' | 'img'): { topic: string; target: string }[] {
  return [...pages].flatMap(([topic, sections]) =>
    sections.flatMap(({ body }) => listTargets(tag, body)).map((target) => ({ topic, target })),
  )
}

/** Help shows tags and entities as they are written. Within code, that is intended. */
function listHtml(content: readonly Content[]): string[] {
  return content.flatMap((part) => {
    if (typeof part === 'string') return part.match(/<\/?[a-z][^<>]*>|&#?\w+;/gi) ?? []
    return part.tag === 'code' || part.tag === 'pre' ? [] : listHtml(part.children)
  })
}

describe('the manual', () => {
  it('OPS-8 has every page and section that a message names', () => {
    const others = [...createProgram().commands.map((command) => command.name()), ...SEARCHES]
    const references = messages
      .flatMap(({ file, text }) => [...text.matchAll(REFERENCE)].map(([, target = '']) => ({ file, target })))
      .filter(({ target }) => !others.includes(target))
    expect(references.length).toBeGreaterThan(30)
    expect(references.filter(({ target }) => !exists(target))).toEqual([])
  })

  it('DIS-6 answers the question about friends with the page on inviting', () => {
    const [first] = createSearch(sources)('how do I get my friends to join', 1)
    expect(first?.target).toBe('researchers/inviting')
  })

  it('OPS-8 is never named by a path, which an installed user cannot open', () => {
    const paths = messages
      .filter(({ file }) => !file.startsWith('packages/manual/'))
      .flatMap(
        ({ file, text }) => text.match(/(?<![\w/])docs\/\S+/g)?.map((path) => `${file}: ${path}`) ?? [],
      )
    expect(paths).toEqual([])
  })

  it('OPS-8 has no raw HTML, which Help would show as text', () => {
    const htmlOf = (sections: readonly Section[]): string[] =>
      sections.flatMap(({ heading, body }) => listHtml([...heading, ...body]))
    const sample = '# Title\n\n<details>\n\nA<br>`<code>`&nbsp;\n\n<!-- a comment -->'
    expect(htmlOf(parsePage('sample', sample))).toEqual(['<details>', '<br>', '&nbsp;'])
    expect([...pages].flatMap(([topic, page]) => htmlOf(page).map((html) => `${topic}: ${html}`))).toEqual([])
  })

  it('OPS-8 has no dead link and no missing picture in Help', async () => {
    const links = listAllTargets('a').filter(({ target }) => !target.includes(':'))
    const pictures = listAllTargets('img')
    expect(Math.min(links.length, pictures.length)).toBeGreaterThan(0)
    expect(links.filter(({ target }) => !exists(target))).toEqual([])
    for (const { target } of pictures) expect(await readPicture(target), target).toBeDefined()
  })
})
