import type { Point, Rectangle } from 'electron'

const SIZE = { width: 440, height: 660 }
/** The distance from the edges of the work area. */
const MARGIN = 12

/**
 * Places the prompt as near to the tray icon as the work area allows.
 * @param anchor the icon's position; default: the top right corner, where most Linux desktops have their tray
 */
export function placePrompt(
  area: Rectangle,
  anchor: Point = { x: area.x + area.width, y: area.y },
): Rectangle {
  const place = (center: number, wanted: number, start: number, room: number): [number, number] => {
    const size = Math.min(wanted, room - 2 * MARGIN)
    return [
      Math.round(Math.max(start + MARGIN, Math.min(center - size / 2, start + room - MARGIN - size))),
      size,
    ]
  }
  const [x, width] = place(anchor.x, SIZE.width, area.x, area.width)
  const [y, height] = place(anchor.y, SIZE.height, area.y, area.height)
  return { x, y, width, height }
}
