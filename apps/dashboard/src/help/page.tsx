import type { Content, Section } from '@askee/manual'
import { type ComponentChildren, createElement, Fragment, type JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { desktop } from '../prompt/desktop.ts'

/** A page of the manual. It scrolls to the heading with `anchor`, which also takes the keyboard focus. */
export function ManualPage({ sections, anchor }: { sections: Section[]; anchor: string }): JSX.Element {
  const article = useRef<HTMLElement>(null)
  const current = sections.find((section) => section.anchor === anchor) ?? sections[0]
  useEffect(() => {
    const heading = article.current?.querySelector<HTMLElement>('[tabindex="-1"]')
    document.title = `${article.current?.querySelector('h1')?.textContent} – Askee`
    heading?.focus({ preventScroll: true })
    if (current === sections[0]) return
    const scroll = (): void => heading?.scrollIntoView()
    scroll()
    // Each picture that loads moves the heading.
    for (const picture of article.current?.querySelectorAll('img') ?? []) picture.onload = scroll
  }, [])
  return (
    <article class="manual" lang="en" ref={article}>
      {sections.map((section) => (
        <Fragment key={section.anchor}>
          {createElement(
            `h${section.level}`,
            { tabIndex: section === current ? -1 : undefined },
            section.heading.map(show),
          )}
          {section.body.map(show)}
        </Fragment>
      ))}
    </article>
  )
}

function show(part: Content): ComponentChildren {
  if (typeof part === 'string') return part
  const { tag, target = '', start } = part
  if (tag === 'img') return <img src={`/${target}`} alt={part.children.join('')} />
  if (tag === 'code') return showCode(part.children.join(''))
  const children = part.children.map(show)
  if (tag === 'a') return showLink(target, children)
  if (tag !== 'table') return createElement(tag, { start }, children)
  const [header, ...rows] = children
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it
    <div class="manual-table" tabIndex={0}>
      <table>
        <thead>{header}</thead>
        <tbody>{rows}</tbody>
      </table>
    </div>
  )
}

/** Puts each option into a span, so that no line breaks at its hyphens. */
function showCode(text: string): JSX.Element {
  const parts = text.split(/(\B--[\w-]+)/)
  return <code>{parts.map((part, index) => (index % 2 === 0 ? part : <span key={index}>{part}</span>))}</code>
}

function showLink(target: string, text: ComponentChildren[]): ComponentChildren {
  if (!target.includes(':')) return <a href={`#help/${target}`}>{text}</a>
  // The desktop app opens no other site, so the reader gets the address to copy.
  if (desktop !== undefined) return text[0] === target ? target : [text, ` (${target})`]
  return (
    <a href={target} target="_blank" rel="noopener noreferrer">
      {text}
    </a>
  )
}
