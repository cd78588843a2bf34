import { printNote, redrawStderrLine, supportsAnsi } from './output.ts'

const REDRAW_MS = 200
/** When output goes to a pipe or a file, the interval between progress lines grows over time, starting at this minimum. */
const MIN_INTERVAL_MS = 5000
const MAX_INTERVAL_MS = 600_000
const SEPARATOR = '; '
const TURN_MS = 3000

/** If a line is too wide, its parts between semicolons take turns. */
function fitLine(line: string, width: number, now: number): string {
  const parts = line.length <= width ? [line] : line.split(SEPARATOR)
  const part = parts[Math.floor(now / TURN_MS) % parts.length] ?? line
  if (part.length <= width) return part
  const space = part.lastIndexOf(' ', width - 2)
  return `${part.slice(0, space > 0 ? space : width - 2)} …`
}

/** Shows progress on standard error: as one redrawn line on a terminal, and as periodic new lines otherwise. */
export class ProgressLine {
  readonly #isRedrawn = supportsAnsi(process.stderr)
  readonly #started = performance.now()
  #due = this.#started + (this.#isRedrawn ? REDRAW_MS : MIN_INTERVAL_MS)
  #shown = ''

  /** Shows `text()` if enough time has passed since the last update. This method is cheap enough to call for every item. */
  update(text: () => string): void {
    const now = performance.now()
    if (now < this.#due) return
    const line = text()
    if (line === this.#shown && !(this.#isRedrawn && line.includes(SEPARATOR))) return
    this.#shown = line
    const interval = Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, (now - this.#started) / 4))
    this.#due = now + (this.#isRedrawn ? REDRAW_MS : interval)
    // A line that wraps cannot be redrawn.
    if (this.#isRedrawn) redrawStderrLine(fitLine(line, (process.stderr.columns || Infinity) - 1, now))
    else printNote(line)
  }

  /** Removes the line from a terminal, before other output. */
  clear(): void {
    if (!this.#isRedrawn || this.#shown === '') return
    redrawStderrLine('')
    this.#shown = ''
  }
}
