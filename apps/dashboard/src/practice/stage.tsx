import { PRACTICE_PICTURE, type PracticeView } from '@askee/client'
import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { getControlClient } from '../agent/connection.ts'
import { Icon } from '../components/basics.tsx'
import { QrCode } from '../components/qr-code.tsx'
import { practiceMessages as text } from '../i18n/practice.ts'

const { columns, rows, tilePixels } = PRACTICE_PICTURE
const ICONS = {
  none: 'unasked',
  working: 'working',
  frozen: 'paused',
  paused: 'paused',
  held: 'waiting',
} as const

/** The invitation's code until the user agrees, and then the picture. */
export function PracticeStage({ practice }: { practice: PracticeView | null }): JSX.Element {
  const { work = 'none', tiles = [] } = practice ?? {}
  const hasAgreed = practice?.done.includes('agree')
  return (
    <div class="practice-stage" data-work={work}>
      <div class="practice-canvas">
        {hasAgreed && <Picture key={practice?.consent} tiles={tiles} />}
        {!hasAgreed && practice?.ended === null && <QrCode text={practice.code} label={text.code} />}
      </div>
      <p class="practice-state">
        <Icon name={ICONS[work]} />
        <b role="status">{text.work[work]}</b>
        {hasAgreed && <span class="quiet">{text.tasks(tiles.reduce((sum, one) => sum + one, 0))}</span>}
      </p>
      {work === 'frozen' && <p class="quiet small">{text.thaw}</p>}
    </div>
  )
}

function Picture({ tiles }: { tiles: readonly number[] }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null)
  const drawn = useRef(new Map<number, number>()).current
  const draw = async (index: number): Promise<void> => {
    const rgb = atob((await getControlClient().practiceTile(`${index}`)).pixels)
    const image = new ImageData(tilePixels, tilePixels)
    image.data.fill(255)
    for (let at = 0; at < rgb.length; at++) image.data[at + Math.floor(at / 3)] = rgb.charCodeAt(at)
    canvas.current
      ?.getContext('2d')
      ?.putImageData(image, (index % columns) * tilePixels, Math.floor(index / columns) * tilePixels)
  }
  useEffect(() => {
    for (const [index, picture] of tiles.entries()) {
      if (picture === (drawn.get(index) ?? 0)) continue
      drawn.set(index, picture)
      // The next change fetches it again.
      draw(index).catch(() => drawn.delete(index))
    }
  }, [tiles])
  return (
    <canvas
      ref={canvas}
      width={columns * tilePixels}
      height={rows * tilePixels}
      role="img"
      aria-label={text.picture}
    />
  )
}
