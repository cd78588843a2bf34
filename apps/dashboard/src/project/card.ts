import type { ProjectView } from '@askee/client'
import { divideIntoSquares } from '@askee/client/squares'
import { saveFile } from '../components/basics.tsx'
import { drawCode } from '../components/qr-code.tsx'
import { TICK } from '../components/squares.tsx'
import { impactMessages as text } from '../i18n/impact.ts'
import { language, messages, requesterName, span } from '../i18n/index.ts'

/** The size that social networks use for previews. */
const [WIDTH, HEIGHT] = [1200, 630]
const PICTURE_WIDTH = 360
const MARGIN = 64
const CODE_SIZE = 300
const GREEN = '#087a4b'
/** The job's picture: its top edge, and its height in pixels and in squares. */
const [GRID_TOP, GRID_HEIGHT, GRID_ROWS] = [404, 120, 3]

/** Saves a picture of what this computer did for a project, with the project's public code. It contains nothing that identifies the volunteer. */
export async function saveContributionCard(
  { name, totals, jobs, code: offered }: ProjectView,
  picture?: string,
): Promise<void> {
  // A friend has no Askee yet, so only a code that opens the project's web page is of use.
  const code = offered?.startsWith('https://') ? offered : undefined
  const canvas = Object.assign(document.createElement('canvas'), { width: WIDTH, height: HEIGHT })
  const context = canvas.getContext('2d') as CanvasRenderingContext2D
  context.fillStyle = GREEN
  context.fillRect(0, 0, WIDTH, HEIGHT)
  if (picture !== undefined) await drawCover(context, picture)
  const left = MARGIN + (picture === undefined ? 0 : PICTURE_WIDTH)
  const { fontFamily } = getComputedStyle(document.body)
  const codeLeft = WIDTH - MARGIN / 2 - CODE_SIZE
  const right = code === undefined ? WIDTH - MARGIN : codeLeft - MARGIN / 2
  /** Writes text above the code, over the card's whole width. */
  const writeAbove = (
    words: string,
    font: string,
    top: number,
    lineHeight: number,
    maxLines: number,
  ): number => {
    context.font = `${font} ${fontFamily}`
    const width = WIDTH - MARGIN - left
    const lines = wrapText(words, maxLines, (line) => context.measureText(line).width <= width)
    for (const [index, line] of lines.entries()) context.fillText(line, left, top + index * lineHeight, width)
    return lines.length
  }
  const write = (line: string, font: string, top: number): void => {
    context.font = `${font} ${fontFamily}`
    context.fillText(line, left, top, right - left)
  }
  context.fillStyle = '#fff'
  // A short name stays on one line.
  const title = requesterName(name).replace(/^.{1,24}$/, (all) => all.replace(/ /g, '\u00a0'))
  const titleLines = writeAbove(text.card.helped(title), '600 48px', 84, 56, 2)
  const purpose = jobs.find(({ contributed }) => contributed > 0)?.purpose
  if (purpose) writeAbove(messages.quoted(purpose), '26px', 74 + 56 * titleLines, 34, 2)
  if (totals.tasks > 0) write(text.tasks(totals.tasks), '600 44px', 300)
  const since = totals.since && new Date(totals.since).toLocaleDateString(language, { dateStyle: 'long' })
  const facts = [totals.cpuTimeMs >= 1000 && describeTime(totals), since && text.card.since(since)]
  for (const [index, fact] of facts.filter(Boolean).entries()) write(String(fact), '26px', 342 + 36 * index)
  const job = jobs.find(({ contributed, progress }) => contributed > 0 && progress !== null)
  if (job?.progress) drawSquares(context, { ...job.progress, own: job.contributed }, left, right - left)
  write(text.card.slogan, '22px', 598)
  if (code !== undefined) {
    write(code.replace(/^https:\/\/|\/?(#.*)?$/g, ''), '600 26px', 564)
    const image = drawCode(code, CODE_SIZE)
    context.drawImage(image, codeLeft + Math.floor((CODE_SIZE - image.width) / 2), 564 - image.height)
    context.textAlign = 'center'
    context.font = `22px ${fontFamily}`
    context.fillText(text.card.join, codeLeft + CODE_SIZE / 2, 598, CODE_SIZE)
  }
  const image = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve))
  if (image !== null) saveFile('askee-card.png', image, 'image/png')
}

/** Draws a job with this computer's part ticked. The squares are sorted, because their positions would identify it. */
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
  // A small job gets larger squares.
  const pitch = GRID_HEIGHT / (squares.length <= capacity / 3 ? 2 : GRID_ROWS)
  const columns = Math.floor(width / pitch)
  context.save()
  Object.assign(context, { strokeStyle: GREEN, lineWidth: 0.9, lineCap: 'round', lineJoin: 'round' })
  for (const [index, square] of squares.entries()) {
    context.globalAlpha = square.own ? 1 : square.others ? 0.4 : 0.12
    const [column, row] = [index % columns, Math.floor(index / columns)]
    context.setTransform(pitch / 10, 0, 0, pitch / 10, left + column * pitch, GRID_TOP + row * pitch)
    context.fill(new Path2D('M1 0h7q1 0 1 1v7q0 1-1 1H1Q0 9 0 8V1Q0 0 1 0'))
    if (square.own) context.stroke(new Path2D(TICK))
  }
  context.restore()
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
function wrapText(words: string, maxLines: number, fits: (line: string) => boolean): string[] {
  const lines: string[] = []
  let line = ''
  for (const character of words) {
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
  return text[inheritedTasks ? 'timeHere' : 'time'](span(cpuTimeMs))
}
