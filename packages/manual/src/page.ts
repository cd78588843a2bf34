import { Lexer, type MarkedToken, type Token, type Tokens } from 'marked'
import { pathOf, topicOf } from './topics.ts'

/** A part of a page, named like the HTML element that shows it. */
export interface Element {
  readonly tag:
    | ('p' | 'pre' | 'blockquote' | 'ul' | 'ol' | 'li' | 'table' | 'tr' | 'th' | 'td')
    | ('strong' | 'em' | 'code' | 'a' | 'img')
  /** For `img`, the picture's description. */
  readonly children: readonly Content[]
  /** For `a`, a URL or `TOPIC#ANCHOR`, where the anchor is optional. For `img`, the picture's path in the repository. */
  readonly target?: string
  /** For `ol`, the number of the first item. */
  readonly start?: number
}

export type Content = string | Element

/** A heading, and the content up to the next heading of any level. The first section has the page's title. */
export interface Section {
  readonly level: number
  readonly heading: readonly Content[]
  /** The anchor that GitHub gives to the heading. */
  readonly anchor: string
  readonly body: readonly Content[]
}

export function parsePage(topic: string, markdown: string): Section[] {
  const sections: (Section & { body: Content[] })[] = []
  for (const token of Lexer.lex(markdown) as MarkedToken[]) {
    if (token.type !== 'heading') {
      sections.at(-1)?.body.push(...convert(token, topic))
      continue
    }
    const heading = token.tokens.flatMap((inner) => convert(inner, topic))
    const slug = textOf(heading)
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replace(/ /g, '-')
    let anchor = slug
    for (let repeat = 1; sections.some((other) => other.anchor === anchor); repeat++)
      anchor = `${slug}-${repeat}`
    sections.push({ level: token.depth, heading, anchor, body: [] })
  }
  return sections
}

/** Returns the section with an anchor and its subsections, or nothing if the page has no such anchor. */
export function selectSection(page: readonly Section[], anchor: string): Section[] {
  const start = page.findIndex((section) => section.anchor === anchor)
  const level = page[start]?.level
  if (level === undefined) return []
  const end = page.findIndex((section, index) => index > start && section.level <= level)
  return page.slice(start, end === -1 ? undefined : end)
}

/** Returns content as one line of plain text. */
export function textOf(content: readonly Content[]): string {
  const flatten = (part: Content): string => {
    if (typeof part === 'string') return part
    const text = part.children.map(flatten).join('')
    return ['strong', 'em', 'code', 'a'].includes(part.tag) ? text : ` ${text} `
  }
  return content.map(flatten).join('').replace(/\s+/g, ' ').trim()
}

function convert(unknown: Token, topic: string): Content[] {
  const token = unknown as MarkedToken
  const convertAll = (tokens: Token[]): Content[] => tokens.flatMap((inner) => convert(inner, topic))
  const convertRow = (tag: 'th' | 'td', cells: Tokens.TableCell[]): Element => ({
    tag: 'tr',
    children: cells.map(({ tokens }) => ({ tag, children: convertAll(tokens) })),
  })
  switch (token.type) {
    case 'space':
    case 'def':
      return []
    case 'text':
    case 'escape':
      // Only the text of a list item has tokens.
      return 'tokens' in token && token.tokens
        ? [{ tag: 'p', children: convertAll(token.tokens) }]
        : [token.text]
    case 'paragraph':
      return [{ tag: 'p', children: convertAll(token.tokens) }]
    case 'blockquote':
    case 'strong':
    case 'em':
      return [{ tag: token.type, children: convertAll(token.tokens) }]
    case 'code':
      return [{ tag: 'pre', children: [token.text] }]
    case 'codespan':
      return [{ tag: 'code', children: [token.text] }]
    case 'list': {
      const children = token.items.map(({ tokens }): Element => ({ tag: 'li', children: convertAll(tokens) }))
      return [token.start === '' ? { tag: 'ul', children } : { tag: 'ol', children, start: token.start }]
    }
    case 'table': {
      const rows = token.rows.map((cells) => convertRow('td', cells))
      return [{ tag: 'table', children: [convertRow('th', token.header), ...rows] }]
    }
    case 'image':
      return [{ tag: 'img', children: [token.text], target: resolve(token.href, topic).path }]
    case 'link':
      return convertLink(token.href, convertAll(token.tokens), topic)
    default:
      return token.raw.startsWith('<!--') ? [] : [token.raw]
  }
}

function convertLink(href: string, children: Content[], topic: string): Content[] {
  if (/^(?:https?|mailto):/.test(href)) return [{ tag: 'a', children, target: href }]
  const { path, hash } = resolve(href, topic)
  const linked = topicOf(path)
  if (linked !== undefined) return [{ tag: 'a', children, target: linked + hash }]
  return [...children, ' (', { tag: 'code', children: [path] }, " in Askee's source code)"]
}

/** Resolves a link on a topic's page to a path in the repository. */
function resolve(href: string, topic: string): { path: string; hash: string } {
  const { pathname, hash } = new URL(href, `file:///${pathOf(topic)}`)
  return { path: decodeURI(pathname.slice(1)), hash: decodeURI(hash) }
}
