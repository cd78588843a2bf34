import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'

/**
 * A folded part of Now. Its content exists only while it is open, so a closed one fetches nothing.
 * @param props.isTarget opens it and scrolls to it, because the address names it
 */
export function Fold(props: { title: string; isTarget: boolean; children: ComponentChildren }): JSX.Element {
  const [isOpen, setOpen] = useState(props.isTarget)
  const details = useRef<HTMLDetailsElement>(null)
  useEffect(() => {
    if (props.isTarget) details.current?.scrollIntoView({ block: 'center' })
  }, [])
  return (
    <details ref={details} open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{props.title}</summary>
      {isOpen && <div class="unfolded">{props.children}</div>}
    </details>
  )
}
