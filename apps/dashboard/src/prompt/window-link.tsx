import type { JSX } from 'preact'
import { Button } from '../components/controls.tsx'
import { desktop } from './desktop.ts'

/** Leaves the prompt for a screen of the main window. */
export async function leavePrompt(screen: string): Promise<void> {
  if (desktop === undefined) return location.assign(`#${screen}`)
  await desktop.openWindow(screen)
  window.close()
}

export function WindowLink({ text, screen }: { text: string; screen: string }): JSX.Element {
  return <Button class="link" text={text} onClick={() => leavePrompt(screen)} />
}
