/** Lays out the manual for a terminal. */
import { styleText } from 'node:util'
import { type Content, type Element, type SearchResult, type Section, textOf } from '@askee/manual'
import { withNpxPrefix } from '../terminal/hints.ts'
import { displayWidth } from '../terminal/wrap.ts'

export interface Layout {
  readonly columns: number
  /** Whether to use bold type and colors. */
  readonly isStyled: boolean
}

type Style = Parameters<typeof styleText>[0]

/** Stands for a space at which a line must not break, so that a command can be copied. */
const GLUE = '\0'
const INDENT = '    '

/** @param topic the page of the sections. Links within it are shown as plain text */
export function formatSections(topic: string, sections: readonly Section[], layout: Layout): string {
  const formatter = new Formatter(layout, topic)
  return sections.map((section) => formatter.section(section).join('\n')).join('\n\n')
}

export function formatResults(results: readonly SearchResult[], layout: Layout): string {
  const formatter = new Formatter(layout, '')
  return results.map((result) => formatter.result(result).join('\n')).join('\n\n')
}

/** Each method that takes a width returns lines of at most that width. Only code and single words can be longer. */
class Formatter {
  readonly #layout: Layout
  readonly #topic: string

  constructor(layout: Layout, topic: string) {
    this.#layout = layout
    this.#topic = topic
  }

  section({ level, heading, body }: Section): string[] {
    const { columns } = this.#layout
    const title = wrap(this.#style('bold', textOf(heading)), columns)
    const rule = level > 2 ? [] : [(level === 1 ? '=' : '-').repeat(Math.max(...title.map(displayWidth)))]
    return separate([[...title, ...rule], ...body.map((block) => this.#block(block, columns))])
  }

  result({ target, title, heading, excerpt }: SearchResult): string[] {
    const { columns } = this.#layout
    const name = this.#style('bold', heading) + (title === heading ? '' : ` (${title})`)
    const lines = [...wrap(excerpt, columns - INDENT.length), ...wrap(this.#command(target), columns)]
    return [...wrap(name, columns), ...indent(lines, INDENT)]
  }

  #block(block: Content, width: number): string[] {
    if (typeof block === 'string') return wrap(block, width)
    const { tag, children, start = 1 } = block
    if (tag === 'pre') return indent(this.#style('cyan', children.join('')).split('\n'), INDENT)
    if (tag === 'table') return this.#table(children as Element[], width)
    if (tag === 'blockquote' || tag === 'li') {
      const margin = tag === 'li' ? '' : INDENT
      return indent(separate(children.map((inner) => this.#block(inner, width - margin.length))), margin)
    }
    if (tag !== 'ul' && tag !== 'ol') return wrap(this.#inline(children), width)
    return children.flatMap((item, index) => {
      const marker = tag === 'ul' ? '- ' : `${start + index}. `
      const [first = '', ...rest] = this.#block(item, width - marker.length)
      return [marker + first, ...indent(rest, ' '.repeat(marker.length))]
    })
  }

  /** Aligns a table in columns if it fits, and otherwise lists its rows, with a line for each cell. */
  #table(elements: readonly Element[], width: number): string[] {
    const [header = [], ...rows] = elements.map((row) => row.children.map((cell) => this.#inline([cell])))
    const widths = header.map((_, i) =>
      Math.max(...[header, ...rows].map((row) => displayWidth(row[i] ?? ''))),
    )
    const align = (row: string[]): string =>
      row.map((cell, i) => cell + ' '.repeat((widths[i] ?? 0) - displayWidth(cell))).join('  ')
    const rule = widths.map((length) => '─'.repeat(length))
    if (displayWidth(align(rule)) <= width)
      return [header, rule, ...rows].map((row) => align(row).replaceAll(GLUE, ' ').trimEnd())
    const formatRow = (row: string[]): string[] =>
      row.flatMap((cell, i) => {
        if (cell === '') return []
        const label = header[i] ? this.#style('dim', `${header[i]}: `) : ''
        const [first = '', ...rest] = wrap(label + cell, width - INDENT.length)
        return [(i === 0 ? '- ' : '  ') + first, ...indent(rest, INDENT)]
      })
    return rows.flatMap(formatRow)
  }

  #inline(content: readonly Content[]): string {
    const format = (part: Content): string => {
      if (typeof part === 'string') return part.replaceAll('\n', ' ')
      const { tag, children, target = '' } = part
      const text = this.#inline(children)
      if (tag === 'code') return this.#code(text)
      if (tag === 'strong' || tag === 'em') return this.#style(tag === 'em' ? 'italic' : 'bold', text)
      if (tag === 'img') return this.#style('dim', `[Picture in the window's Help: ${text}]`)
      if (tag !== 'a' || target === text || target.split('#')[0] === this.#topic) return text
      return `${text} (${target.includes(':') ? target : this.#command(target)})`
    }
    return content.map(format).join('')
  }

  #command(target: string): string {
    return this.#style('cyan', withNpxPrefix(`askee help ${target}`).replaceAll(' ', GLUE))
  }

  #code(text: string): string {
    const whole = text.length < this.#layout.columns / 2 ? text.replaceAll(' ', GLUE) : text
    return this.#layout.isStyled ? this.#style('cyan', whole) : `\`${whole}\``
  }

  /** Styles each word by itself, because a pager resets the style at the end of a line. */
  #style(style: Style, text: string): string {
    if (!this.#layout.isStyled) return text
    return text.replace(/\S+/g, (word) => styleText(style, word, { validateStream: false }))
  }
}

function wrap(text: string, width: number): string[] {
  const lines: string[] = []
  for (const word of text.match(/\S+/g) ?? []) {
    const longer = `${lines.at(-1)} ${word}`
    if (lines.length > 0 && displayWidth(longer) <= width) lines[lines.length - 1] = longer
    else lines.push(word)
  }
  return lines.map((line) => line.replaceAll(GLUE, ' '))
}

function indent(lines: readonly string[], margin: string): string[] {
  return lines.map((line) => (line === '' ? '' : margin + line))
}

/** Joins blocks of lines, with an empty line between them. */
function separate(blocks: readonly string[][]): string[] {
  return blocks.flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]))
}
