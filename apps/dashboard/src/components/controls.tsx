import type { ComponentChildren, JSX } from 'preact'
import { useRef } from 'preact/hooks'

export interface ButtonProps {
  text: string
  /** The button's CSS class. Default: `plain`. */
  class?: string
  /** The name for screen readers, if it differs from the text. */
  label?: string | undefined
  disabled?: boolean
}

export function Button(props: ButtonProps & { busy?: boolean; onClick: () => unknown }): JSX.Element {
  const { text, class: style = 'plain', label, busy, ...attributes } = props
  return (
    <button type="button" class={style} aria-label={label} aria-busy={busy} {...attributes}>
      {text}
    </button>
  )
}

/** A link that looks like a button. */
export function LinkButton(props: Pick<ButtonProps, 'text' | 'class'> & { href: string }): JSX.Element {
  return (
    <a class={props.class ?? 'plain'} href={props.href}>
      {props.text}
    </a>
  )
}

interface DropdownProps<T> {
  id: string
  label: string
  labelClass?: 'name' | 'unseen'
  value: T
  options: readonly (readonly [value: T, text: string])[]
  onChange: (value: T) => void
}
type Value = string | number | null

/** Turns a table of texts into the options of a drop-down list. */
export function optionsOf<K extends string, T>(texts: Readonly<Record<K, T>>): [K, T][] {
  return Object.entries(texts) as [K, T][]
}

/** A drop-down list styled like a plain value. */
export function Dropdown<T extends Value>(props: Omit<DropdownProps<T>, 'label'>): JSX.Element {
  const at = props.options.findIndex(([value]) => value === props.value)
  return (
    <select
      id={props.id}
      value={String(at)}
      onChange={(event) => {
        const chosen = props.options[Number(event.currentTarget.value)]
        if (chosen !== undefined) props.onChange(chosen[0])
      }}
    >
      {props.options.map(([value, text], index) => (
        <option key={String(value)} value={String(index)}>
          {text}
        </option>
      ))}
    </select>
  )
}

/** A drop-down list with its label. It is a list row unless `inline` is set. */
export function Choice<T extends Value>(props: DropdownProps<T> & { inline?: boolean }): JSX.Element {
  const Tag = props.inline ? 'span' : 'li'
  return (
    <Tag class="pick">
      <label class={props.labelClass} for={props.id}>
        {props.label}
      </label>
      <Dropdown {...props} />
    </Tag>
  )
}

/** A list of checkboxes. Without `chosen`, all are checked. */
export function Checkboxes<T extends string>(props: {
  all: readonly T[]
  names: Readonly<Record<T, string>>
  chosen: readonly T[] | undefined
  onChange: (chosen: T[]) => void
}): JSX.Element {
  const { all, names, chosen = all, onChange } = props
  const toggle = (item: T, isChecked: boolean): void =>
    onChange(all.filter((one) => (one === item ? isChecked : chosen.includes(one))))
  return (
    <ul class="rows">
      {all.map((item) => (
        <li key={item}>
          <label>
            <input
              type="checkbox"
              checked={chosen.includes(item)}
              onChange={(event) => toggle(item, event.currentTarget.checked)}
            />
            {names[item]}
          </label>
        </li>
      ))}
    </ul>
  )
}

/** A checkbox with its label. */
export function Checkbox(props: {
  id: string
  label: string
  checked: boolean
  onChange: (checked: boolean) => void
}): JSX.Element {
  const { id, label, checked, onChange } = props
  return (
    <label class="check">
      <input
        type="checkbox"
        id={id}
        checked={checked}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      {label}
    </label>
  )
}

/** A text field below its label. With `rows` it takes several lines. */
export function TextField(props: {
  id: string
  label: string
  hint?: ComponentChildren
  maxLength: number
  rows?: number
  /** Keeps the text from spell checkers, which may send it to a server. */
  isSecret?: boolean
  value: string
  onInput: (value: string) => void
}): JSX.Element {
  const { label, hint, rows, onInput, isSecret, ...rest } = props
  const field = { ...rest, ...(isSecret && { spellcheck: false, autocomplete: 'off' }) }
  const change = (event: { currentTarget: { value: string } }): void => onInput(event.currentTarget.value)
  return (
    <>
      <label for={field.id}>
        <b>{label}</b> <span class="quiet">{hint}</span>
      </label>
      {rows === undefined ? (
        <input type="text" {...field} onInput={change} />
      ) : (
        <textarea rows={rows} {...field} onInput={change} />
      )}
    </>
  )
}

/** A button that opens the system's dialog for choosing a file. */
export function FileButton(
  props: ButtonProps & { accept?: string; onFile: (file: File) => void },
): JSX.Element {
  const { accept, onFile, ...button } = props
  const input = useRef<HTMLInputElement>(null)
  return (
    <>
      <Button {...button} onClick={() => input.current?.click()} />
      <input
        ref={input}
        type="file"
        accept={accept}
        hidden
        aria-label={props.text}
        onChange={(event) => {
          const file = event.currentTarget.files?.[0]
          if (file !== undefined) onFile(file)
          event.currentTarget.value = ''
        }}
      />
    </>
  )
}

export function PictureButton(props: { text: string; onFile: (file: File) => void }): JSX.Element {
  return <FileButton accept="image/*" {...props} />
}
