import type { JSX } from 'preact'
import { Button } from '../components/controls.tsx'
import { desktop } from './desktop.ts'

/** Leaves the prompt for a screen of the main window. */
export function WindowLink({ text, screen }: { text: string; screen: string }): JSX.Element {
  const open = async (): Promise<void> => {
    if (desktop === undefined) return location.assign(`#${screen}`)
    await desktop.openWindow(screen)
    window.close()
  }
  return <Button class="link" text={text} onClick={open} />
}
