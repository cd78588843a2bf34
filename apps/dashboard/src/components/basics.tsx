import { errorCode } from '@askee/core'
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { messages } from '../i18n/index.ts'

/** The states of Askee's mark, as in the tray, and four small signs. */
export type IconName =
  | 'working'
  | 'paused'
  | 'waiting'
  | 'unasked'
  | 'problem'
  | 'stopped'
  | 'same'
  | 'other'
  | 'confirmed'
  | 'caution'

/** A decorative icon defined in `index.html`. */
export function Icon({ name, size = 16 }: { name: IconName; size?: 16 | 22 }): JSX.Element {
  return (
    <svg width={size} height={size} aria-hidden="true">
      <use href={`#${name}`} />
    </svg>
  )
}

/** A screen's heading and explanation. The heading takes the keyboard focus when the screen opens. */
export function Headline({ say, because }: { say: string; because?: ComponentChildren }): JSX.Element {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => {
    if (document.activeElement === document.body || document.activeElement === null) heading.current?.focus()
  }, [])
  useEffect(() => {
    document.title = `${say} Askee`
  }, [say])
  return (
    <div class="say" aria-live="polite">
      <h1 tabIndex={-1} ref={heading}>
        {say}
      </h1>{' '}
      {because !== undefined && <p>{because}</p>}
    </div>
  )
}

interface SectionProps {
  title: string
  note?: ComponentChildren
  children: ComponentChildren
}

export function Section(props: SectionProps): JSX.Element {
  return (
    <section class="part">
      <div class="head">
        <h2>{props.title}</h2>
        {props.note !== undefined && <span class="quiet small">{props.note}</span>}
      </div>
      {props.children}
    </section>
  )
}

/** A section that consists of one list. The default class is `rows`. */
export function ListSection(props: SectionProps & { class?: string }): JSX.Element {
  return (
    <Section title={props.title} note={props.note}>
      <ul class={props.class ?? 'rows'}>{props.children}</ul>
    </Section>
  )
}

interface FoldProps extends SectionProps {
  isOpen?: boolean
  /** Opens it and scrolls to it, because the address names it. */
  isTarget?: boolean
  /** Its content exists only while it is open, so a closed one fetches nothing. */
  isLazy?: boolean
}

/** A section that is closed until the user opens it. */
export function Fold(props: FoldProps): JSX.Element {
  const { isTarget = false, isOpen = isTarget } = props
  const [isShown, setShown] = useState(isOpen)
  const details = useRef<HTMLDetailsElement>(null)
  useEffect(() => {
    if (isTarget) details.current?.scrollIntoView({ block: 'center' })
  }, [])
  return (
    <details
      class="fold"
      ref={details}
      open={isOpen}
      onToggle={({ currentTarget }) => setShown(currentTarget.open)}
    >
      <summary>
        <span>{props.title}</span> <span class="quiet small">{props.note}</span>
      </summary>
      <div>{(isShown || !props.isLazy) && props.children}</div>
    </details>
  )
}

/** A text with a note below it, for the first cell of a list row. The text is a link if `href` is set. */
export function Caption(props: { text: string; href?: string; note: string | undefined }): JSX.Element {
  return (
    <span>
      {props.href === undefined ? props.text : <a href={props.href}>{props.text}</a>}
      {props.note !== undefined && <span class="quiet">{props.note}</span>}
    </span>
  )
}

/** A list row with a name, an optional note and a right-aligned value. */
export function ListRow(props: {
  name: ComponentChildren
  note?: ComponentChildren
  value?: ComponentChildren
}): JSX.Element {
  return (
    <li>
      {props.note === undefined || props.note === '' ? (
        <span class="only">{props.name}</span>
      ) : (
        <>
          <span class="name">{props.name}</span>
          <span class="quiet">{props.note}</span>
        </>
      )}
      <span class="number">{props.value}</span>
    </li>
  )
}

/** Returns the explanation and remedy for a known error, or undefined for an unexpected one. */
export function explainError(error: unknown): readonly [what: string, next: string] | undefined {
  const code = errorCode(error) ?? ''
  const { faults } = messages.join
  // The invitation page has no messages for researchers.
  const formError = messages.formErrors?.[code]
  if (formError !== undefined) return [formError, '']
  const known = faults[code] ?? faults[code.replace('picture/', '')]
  return known && [known[0], known[1] || messageOf(error)]
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** An error alert. Unexpected errors show their raw message. */
export function ErrorAlert({ error }: { error: unknown }): JSX.Element | null {
  if (error === undefined) return null
  const [what, next] = explainError(error) ?? []
  return (
    <div class="clash" role="alert">
      <Icon name="problem" size={22} />
      <p>
        {what ?? messages.failed} {next ?? <code>{messageOf(error)}</code>}
      </p>
    </div>
  )
}

/** An untranslated error message. */
export function RawError({ text, role }: { text: string; role?: 'alert' }): JSX.Element {
  return (
    <p class="error" role={role}>
      <code>{text}</code>
    </p>
  )
}

/** Placeholder for a screen that is loading or failed to load. */
export function Loading({ error }: { error: unknown }): JSX.Element {
  if (error === undefined) return <p role="status">{messages.loading}</p>
  return (
    <>
      <Headline say={messages.failed} />
      <RawError text={messageOf(error)} />
    </>
  )
}

/** A shell command for the user to type. */
export function ShellCommand({ children }: { children: string }): JSX.Element {
  return (
    <p class="command">
      <code>{children}</code>
    </p>
  )
}

/** Shows a program's standard output or standard error under a title. */
export function ProgramOutput({ title, text }: { title: string; text: string }): JSX.Element {
  return (
    <figure class="output">
      <figcaption class="quiet small">{title}</figcaption>
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, so the keyboard must reach it */}
      <pre tabIndex={0} hidden={text === ''}>
        {text.trimEnd()}
      </pre>
    </figure>
  )
}

/** Offers `content` as a download. */
export function saveFile(name: string, content: BlobPart, type: string): void {
  const link = document.createElement('a')
  link.href = URL.createObjectURL(new Blob([content], { type }))
  link.download = name
  link.click()
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000)
}

export function saveJson(name: string, value: unknown): void {
  saveFile(name, JSON.stringify(value, null, 2), 'application/json')
}
