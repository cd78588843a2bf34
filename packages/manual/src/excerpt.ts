/** Splits a section into passages, and quotes the one that fits a query best. */
import { type Content, type Element, textOf } from './page.ts'

/** A sentence, a line of code or a table's row. */
export interface Passage {
  readonly text: string
  /** The sentences that follow in the same paragraph. */
  readonly rest: string
}

const MAX_EXCERPT_LENGTH = 160

export function listPassages(content: readonly Content[]): Passage[] {
  return content.flatMap((block): Passage[] => {
    if (typeof block === 'string') return block.split('\n').map((line) => ({ text: line.trim(), rest: '' }))
    if (block.tag === 'table') return (block.children as Element[]).slice(1).map(quoteRow)
    if (block.tag !== 'p') return listPassages(block.children)
    const paragraph = textOf(block.children)
    let end = 0
    return paragraph.split(/(?<=[.?!]) /).map((text) => {
      end += text.length + 1
      return { text, rest: paragraph.slice(end, end + MAX_EXCERPT_LENGTH) }
    })
  })
}

/** Returns a passage and what follows it, cut at the end of a word. */
export function quote({ text, rest }: Passage): string {
  const excerpt = `${text} ${rest}`.trim()
  if (excerpt.length <= MAX_EXCERPT_LENGTH) return excerpt
  return `${excerpt.slice(0, MAX_EXCERPT_LENGTH).replace(/ \S*$/, '')} …`
}

function quoteRow({ children }: Element): Passage {
  const cells = children.map((cell) => textOf([cell])).filter((cell) => cell !== '')
  return { text: cells.join(' | '), rest: '' }
}
