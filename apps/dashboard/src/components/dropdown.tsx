import type { JSX } from 'preact'

/** A drop-down list styled like a plain value. */
export function Dropdown<T extends string | number | null>(props: {
  id: string
  value: T
  options: readonly (readonly [value: T, text: string])[]
  onChange: (value: T) => void
}): JSX.Element {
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
