import type { OwnInvitationView } from '@askee/client'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import encodeQR from 'qr'
import { lookUp, messages } from '../i18n/index.ts'
import { saveFile } from './basics.tsx'
import { Button } from './controls.tsx'

/** The width of the blank margin around a QR code, counted in the code's squares ("modules" in ISO/IEC 18004). */
const QUIET = 4
/** Pixels per square of the QR code in the saved image: sharp in print, and scannable from two meters. */
const MODULE_PIXELS = 12

/** An invitation's QR code, with buttons to copy its link and save its image. */
export function InvitationCard({ invitation }: { invitation: OwnInvitationView }): JSX.Element {
  const [isCopied, setCopied] = useState(false)
  const text = messages.invite
  const modules = encodeQR(invitation.code, 'raw', { border: QUIET })
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(invitation.link)
    setCopied(true)
  }
  return (
    <div class="invitation">
      <p>{messages.quoted(invitation.purpose)}</p>
      <svg
        class="code"
        viewBox={`0 0 ${modules.length} ${modules.length}`}
        shape-rendering="crispEdges"
        role="img"
        aria-label={text.code}
      >
        <path d={pathOf(modules)} />
      </svg>
      <p class="links">
        <Button text={isCopied ? text.copied : text.copy} class="link small" onClick={() => void copy()} />{' '}
        <Button text={text.save} class="link small" onClick={() => savePicture(modules)} />
      </p>
      <p class="quiet small">
        {text.until(invitation.expires)}{' '}
        {lookUp(text.reach, invitation.reach) ?? (invitation.route === 'direct' && text.noRelay)}
      </p>
    </div>
  )
}

function pathOf(modules: readonly (readonly boolean[])[]): string {
  return modules.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : ''))).join('')
}

function savePicture(modules: readonly (readonly boolean[])[]): void {
  const canvas = document.createElement('canvas')
  canvas.width = modules.length * MODULE_PIXELS
  canvas.height = canvas.width
  const context = canvas.getContext('2d')
  if (context === null) return
  context.fillStyle = '#fff'
  context.fillRect(0, 0, canvas.width, canvas.height)
  context.fillStyle = '#000'
  modules.forEach((row, y) => {
    row.forEach((isDark, x) => {
      if (isDark) context.fillRect(x * MODULE_PIXELS, y * MODULE_PIXELS, MODULE_PIXELS, MODULE_PIXELS)
    })
  })
  canvas.toBlob((picture) => {
    if (picture !== null) saveFile('askee-invitation.png', picture, 'image/png')
  })
}
