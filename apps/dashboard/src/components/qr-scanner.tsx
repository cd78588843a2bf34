import type { JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { messages } from '../i18n/index.ts'
import type { decodeQrFrame } from '../invitation/qr-decoder.ts'

/** Interval between scans. Each takes a few milliseconds, so the window stays responsive. */
const SCAN_PERIOD_MS = 120
const WANTED = { video: { facingMode: 'environment', width: { ideal: 1280 } }, audio: false }

/** Shows the camera until it sees a QR code. Unmounting turns the camera off. */
export function QrScanner(props: {
  onText: (text: string) => void
  onFault: (code: 'camera-denied' | 'camera-absent') => void
}): JSX.Element {
  const video = useRef<HTMLVideoElement>(null)
  useEffect(() => {
    let stream: MediaStream | undefined
    let scanTimer: ReturnType<typeof setInterval> | undefined
    let isOver = false
    const stop = (): void => {
      isOver = true
      clearInterval(scanTimer)
      for (const track of stream?.getTracks() ?? []) track.stop()
    }
    const scanFrame = (decode: typeof decodeQrFrame): void => {
      const player = video.current
      if (player === null || document.hidden || player.videoWidth === 0) return
      const text = decode(player, player.videoWidth, player.videoHeight)
      if (text === undefined) return
      stop()
      props.onText(text)
    }
    const start = async (): Promise<void> => {
      stream = await navigator.mediaDevices.getUserMedia(WANTED)
      if (isOver || video.current === null) return stop()
      video.current.srcObject = stream
      await video.current.play()
      const decoder = await import('../invitation/qr-decoder.ts')
      scanTimer = setInterval(() => scanFrame(decoder.decodeQrFrame), SCAN_PERIOD_MS)
      if (isOver) stop()
    }
    start().catch((error: unknown) => {
      if (isOver) return
      stop()
      const isDenied = error instanceof DOMException && error.name === 'NotAllowedError'
      props.onFault(isDenied ? 'camera-denied' : 'camera-absent')
    })
    return stop
  }, [])
  return (
    <video
      ref={video}
      class="view"
      width={320}
      height={240}
      muted
      playsInline
      aria-label={messages.join.picture}
    />
  )
}
