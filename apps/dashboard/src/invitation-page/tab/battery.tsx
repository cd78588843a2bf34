import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { Checkbox } from '../../components/controls.tsx'
import { tabMessages as text } from '../messages.ts'
import { detectBattery } from './conditions.ts'

/** A list row with the switch for work on battery. A device without a battery has none. */
export function BatteryRow(props: {
  checked: boolean
  onChange: (checked: boolean) => void
}): JSX.Element | null {
  const [hasBattery, setHasBattery] = useState<boolean | undefined>(false)
  useEffect(() => void detectBattery().then(setHasBattery), [])
  if (hasBattery === undefined) return <li class="quiet">{text.ignoresBattery}</li>
  if (!hasBattery && !props.checked) return null
  return (
    <li>
      <Checkbox id="on-battery" label={text.onBattery} {...props} />
    </li>
  )
}
