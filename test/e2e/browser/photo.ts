import type { Page } from 'playwright-core'

/** Paints a branching coral, by default as large as a camera's photo. */
export async function paintPhoto(
  page: Page,
  scale = 1,
): Promise<{ name: string; mimeType: string; buffer: Buffer }> {
  const url = await page.evaluate<string>(`(() => {
    const canvas = Object.assign(document.createElement('canvas'), { width: ${3000 * scale}, height: ${2000 * scale} })
    const pen = canvas.getContext('2d')
    pen.scale(${scale}, ${scale})
    pen.fillStyle = pen.createLinearGradient(0, 0, 0, 2000)
    pen.fillStyle.addColorStop(0, '#35b6c9')
    pen.fillStyle.addColorStop(1, '#073a63')
    pen.fillRect(0, 0, 3000, 2000)
    pen.lineCap = 'round'
    const branch = (x, y, angle, size) => {
      const [toX, toY] = [x + size * Math.sin(angle), y - size * Math.cos(angle)]
      pen.lineWidth = size / 4
      pen.stroke(new Path2D('M' + [x, y] + 'L' + [toX, toY]))
      if (size > 80) for (const turn of [-0.45, 0.35]) branch(toX, toY, angle + turn, size * (0.74 + 0.06 * Math.sin(x + turn)))
    }
    for (const [x, size, color] of [[500, 280, '#ffc76b'], [2500, 320, '#f7a8c9'], [1500, 460, '#ff8360']]) {
      pen.strokeStyle = color
      branch(x, 2100, 0, size)
    }
    return canvas.toDataURL('image/jpeg')
  })()`)
  return { name: 'reef.jpg', mimeType: 'image/jpeg', buffer: Buffer.from(url.split(',')[1] ?? '', 'base64') }
}
