import { divideIntoSquares, type ProjectView } from '@askee/client'
import { saveFile } from '../components/basics.tsx'
import { drawCode } from '../components/qr-code.tsx'
import { language, messages, requesterName, span } from '../i18n/index.ts'

/** The size that social networks use for previews. */
const [WIDTH, HEIGHT] = [1200, 630]
const PICTURE_WIDTH = 360
const MARGIN = 64
const CODE_SIZE = 300
/** The job's picture: its top edge, and its height in pixels and in squares. */
const [GRID_TOP, GRID_HEIGHT, GRID_ROWS] = [385, 132, 4]

/** Saves a picture of what this computer did for a project, with the project's public code. It contains nothing that identifies the volunteer. */
export async function saveContributionCard(
  { name, totals, jobs, code: offered }: ProjectView,
  picture?: string,
): Promise<void> {
  // A friend has no Askee yet, so only a code that opens the project's web page is of use.
  const code = offered?.startsWith('https://') ? offered : undefined
  const canvas = Object.assign(document.createElement('canvas'), { width: WIDTH, height: HEIGHT })
  const context = canvas.getContext('2d') as CanvasRenderingContext2D
  context.fillStyle = '#087a4b'
  context.fillRect(0, 0, WIDTH, HEIGHT)
  if (picture !== undefined) await drawCover(context, picture)
  const left = MARGIN + (picture === undefined ? 0 : PICTURE_WIDTH)
  const { fontFamily } = getComputedStyle(document.body)
  const codeLeft = WIDTH - MARGIN / 2 - CODE_SIZE
  const right = code === undefined ? WIDTH - MARGIN : codeLeft - MARGIN / 2
  const write = (text: string, font: string, top: number, lineHeight = 0, maxLines = 1): void => {
    context.font = `${font} ${fontFamily}`
    const width = (maxLines === 1 ? right : WIDTH - MARGIN) - left
    const lines = wrapText(text, maxLines, (line) => context.measureText(line).width <= width)
    for (const [index, line] of lines.entries()) context.fillText(line, left, top + index * lineHeight, width)
  }
  const text = messages.impact
  context.fillStyle = '#fff'
  // A short name stays on one line.
  const title = requesterName(name).replace(/^.{1,24}$/, (all) => all.replace(/ /g, '\u00a0'))
  write(text.card.helped(title), '600 52px', 110, 66, 2)
  if (totals.tasks > 0) write(text.tasks(totals.tasks), '600 44px', 270)
  if (totals.cpuTimeMs >= 1000) write(describeTime(totals), '28px', 314)
  if (totals.since !== null)
    write(
      text.card.since(new Date(totals.since).toLocaleDateString(language, { dateStyle: 'long' })),
      '28px',
      352,
    )
  write(text.card.slogan, '24px', HEIGHT - MARGIN)
  const job = jobs.find(({ contributed, progress }) => contributed > 0 && progress !== null)
  if (job?.progress) drawSquares(context, { ...job.progress, own: job.contributed }, left, right - left)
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

/** Draws a job with this computer's part in white. The squares are sorted, because their positions would identify it. */
function drawSquares(
  context: CanvasRenderingContext2D,
  { tasks, done, own }: { tasks: number; done: number; own: number },
  left: number,
  width: number,
): void {
  const capacity = GRID_ROWS * Math.floor((width * GRID_ROWS) / GRID_HEIGHT)
  const mine = Math.min(own, tasks)
  const finished = Math.max(mine, done)
  const runs = [
    ['own', mine],
    ['others', finished - mine],
    ['open', Math.max(0, tasks - finished)],
  ] as const
  const { squares } = divideIntoSquares(runs, capacity)
  // A small job gets squares of twice the size.
  const pitch = ((squares.length <= capacity / 5 ? 2 : 1) * GRID_HEIGHT) / GRID_ROWS
  const columns = Math.floor(width / pitch)
  for (const [index, square] of squares.entries()) {
    context.globalAlpha = square.own ? 1 : square.others ? 0.4 : 0.12
    const [column, row] = [index % columns, Math.floor(index / columns)]
    context.fillRect(left + column * pitch, GRID_TOP + row * pitch, pitch - 4, pitch - 4)
  }
  context.globalAlpha = 1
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
