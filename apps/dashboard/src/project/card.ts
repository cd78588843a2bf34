import type { ProjectView } from '@askee/client'
import { saveFile } from '../components/basics.tsx'
import { drawCode } from '../components/qr-code.tsx'
import { language, messages, requesterName, span } from '../i18n/index.ts'

/** The size that social networks use for previews. */
const [WIDTH, HEIGHT] = [1200, 630]
const PICTURE_WIDTH = 360
const MARGIN = 64
const CODE_SIZE = 300

/** Saves a picture of what this computer did for a project, with the project's public code. It contains nothing that identifies the volunteer. */
export async function saveContributionCard(
  { name, totals, code }: ProjectView,
  picture?: string,
): Promise<void> {
  const canvas = Object.assign(document.createElement('canvas'), { width: WIDTH, height: HEIGHT })
  const context = canvas.getContext('2d') as CanvasRenderingContext2D
  context.fillStyle = '#087a4b'
  context.fillRect(0, 0, WIDTH, HEIGHT)
  if (picture !== undefined) await drawCover(context, picture)
  const left = MARGIN + (picture === undefined ? 0 : PICTURE_WIDTH)
  const { fontFamily } = getComputedStyle(document.body)
  const codeLeft = WIDTH - MARGIN / 2 - CODE_SIZE
  const write = (text: string, font: string, top: number, lineHeight = 0, maxLines = 1): void => {
    context.font = `${font} ${fontFamily}`
    const width = (code !== undefined && maxLines === 1 ? codeLeft - MARGIN / 2 : WIDTH - MARGIN) - left
    const lines = wrapText(text, maxLines, (line) => context.measureText(line).width <= width)
    for (const [index, line] of lines.entries()) context.fillText(line, left, top + index * lineHeight, width)
  }
  const text = messages.impact
  context.fillStyle = '#fff'
  // A short name stays on one line.
  const title = requesterName(name).replace(/^.{1,24}$/, (all) => all.replace(/ /g, '\u00a0'))
  write(text.card.helped(title), '600 52px', 110, 66, 2)
  if (totals.tasks > 0) write(text.tasks(totals.tasks), '600 44px', 330)
  if (totals.cpuTimeMs >= 1000) write(describeTime(totals), '28px', 380)
  if (totals.since !== null)
    write(
      text.card.since(new Date(totals.since).toLocaleDateString(language, { dateStyle: 'long' })),
      '28px',
      422,
    )
  write(text.card.slogan, '24px', HEIGHT - MARGIN)
  if (code !== undefined) {
    const top = HEIGHT - MARGIN - CODE_SIZE - 36
    const image = drawCode(code, CODE_SIZE)
    context.drawImage(image, codeLeft + Math.floor((CODE_SIZE - image.width) / 2), top)
    context.textAlign = 'center'
    context.fillText(text.card.join, codeLeft + CODE_SIZE / 2, HEIGHT - MARGIN, CODE_SIZE)
  }
  const image = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve))
  if (image !== null) saveFile('askee-card.png', image, 'image/png')
}

/** Fills the card's left part with the middle of a picture. */
async function drawCover(context: CanvasRenderingContext2D, dataUrl: string): Promise<void> {
  const image = Object.assign(new Image(), { src: dataUrl })
  await image.decode()
  const scale = Math.max(PICTURE_WIDTH / image.width, HEIGHT / image.height)
  const [width, height] = [PICTURE_WIDTH / scale, HEIGHT / scale]
  const [x, y] = [(image.width - width) / 2, (image.height - height) / 2]
  context.drawImage(image, x, y, width, height, 0, 0, PICTURE_WIDTH, HEIGHT)
}

/** Breaks text at spaces, or anywhere in a word that fills a line. An ellipsis replaces what exceeds `maxLines`. */
function wrapText(text: string, maxLines: number, fits: (line: string) => boolean): string[] {
  if (maxLines === 1) return [text]
  const lines: string[] = []
  let line = ''
  for (const character of text) {
    if (!fits(line + character)) {
      const end = line.lastIndexOf(' ') + 1 || line.length
      if (lines.length === maxLines - 1) return [...lines, `${line}…`]
      lines.push(line.slice(0, end))
      line = line.slice(end)
    }
    line += character
  }
  return [...lines, line.trimStart()]
}

/** A restored computer's totals include the tasks of earlier computers, but not their time. */
export function describeTime({ cpuTimeMs, inheritedTasks }: ProjectView['totals']): string {
  return messages.impact[inheritedTasks ? 'timeHere' : 'time'](span(cpuTimeMs))
}
