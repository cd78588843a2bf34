/** One line of a text node, as it is laid out. */
interface TextLine {
  readonly text: string
  readonly element: HTMLElement
  /** Returns its current place in the viewport. */
  measure(): DOMRect
}

/** Allows for rounding, in pixels. */
const TOLERANCE = 1.5
/** Text for screen readers and the keyboard, folded text, and what the user types. */
const NOT_SHOWN = '.unseen, .skip, details:not([open]) > :not(summary), select, textarea'

/**
 * Lists the texts of the page that are cut off or covered. Text that vertical scrolling reveals counts as visible.
 * Tests inject this file into other pages, so it has no imports.
 */
export function findHiddenText(): string[] {
  const elements = [...document.querySelectorAll<HTMLElement>('html, body *')]
  const saved = elements.map((element) => ({
    element,
    top: element.scrollTop,
    events: element.style.pointerEvents,
  }))
  // Hit tests skip elements that ignore the pointer.
  for (const { style } of elements) style.pointerEvents = 'auto'
  const problems = elements.flatMap(listLines).flatMap((line) => {
    const problem = findProblem(line)
    return problem === undefined ? [] : [`"${line.text.slice(0, 60)}" is ${problem}`]
  })
  for (const { element, top, events } of saved) {
    element.scrollTop = top
    element.style.pointerEvents = events
  }
  return [...new Set([...problems, ...findCutOffOptions()])]
}

function listLines(element: HTMLElement): TextLine[] {
  if (element.closest(NOT_SHOWN) !== null) return []
  return [...element.childNodes].flatMap((node) => {
    if (!(node instanceof Text) || node.data.trim() === '') return []
    const range = new Range()
    range.setStart(node, node.data.search(/\S/))
    range.setEnd(node, node.data.trimEnd().length)
    const lines = [...range.getClientRects()].map((first, index) => ({
      text: node.data.trim(),
      element,
      measure(): DOMRect {
        const { x, y, width, height } = range.getClientRects()[index] ?? first
        // A font's box is higher than its letters, and may overlap the next line.
        return new DOMRect(x, y + height / 4, width, height / 2)
      },
    }))
    return lines.filter((line) => line.measure().width > 2 * TOLERANCE)
  })
}

/** Scrolls a line into view, and describes what still hides it. */
function findProblem(line: TextLine): string | undefined {
  const root = document.documentElement
  for (let parent: HTMLElement | null = line.element; parent !== null; parent = parent.parentElement) {
    const { overflowY, webkitLineClamp } = getComputedStyle(parent)
    // Beyond its button, a label may have the page's color.
    if (parent !== root && overflowY === 'visible' && !parent.matches('button')) continue
    const frame =
      parent === root
        ? new DOMRect(0, 0, root.clientWidth, root.clientHeight)
        : parent.getBoundingClientRect()
    if (parent === root || /auto|scroll/.test(overflowY))
      parent.scrollTop += line.measure().y - frame.y - frame.height / 2
    if (contains(frame, line.measure())) continue
    // An excerpt ends with an ellipsis.
    return Number(webkitLineClamp) > 0 ? undefined : `cut off by ${describe(parent)}`
  }
  const cover = findCover(line)
  return cover && `covered by ${describe(cover)}`
}

/** Finds other text at the same place, or something opaque above the line. */
function findCover({ element, measure }: TextLine): Element | undefined {
  const { left, width, top, height } = measure()
  const steps = Math.ceil(width / 24)
  for (let step = 0; step <= steps; step++) {
    const point = new DOMRect(left + TOLERANCE + ((width - 2 * TOLERANCE) * step) / steps, top + height / 2)
    for (const other of document.elementsFromPoint(point.x, point.y) as HTMLElement[]) {
      if (other.contains(element)) break
      if (isOpaque(other) || listLines(other).some((line) => contains(line.measure(), point, 0))) return other
    }
  }
  return undefined
}

function isOpaque(element: Element): boolean {
  return (
    element.matches('img, video, canvas, path, use') ||
    !/^rgba.* 0\)$/.test(getComputedStyle(element).backgroundColor)
  )
}

/** The browser draws a select's value itself, so it is measured on a canvas. */
function findCutOffOptions(): string[] {
  const context = document.createElement('canvas').getContext('2d') as CanvasRenderingContext2D
  return [...document.querySelectorAll('select')].flatMap((select) => {
    const { fontSize, fontFamily, paddingLeft, paddingRight, whiteSpace } = getComputedStyle(select)
    const text = select.selectedOptions[0]?.text ?? ''
    context.font = `${fontSize} ${fontFamily}`
    const { left, right, height } = select.getBoundingClientRect()
    const padding = Number.parseFloat(paddingLeft) + Number.parseFloat(paddingRight)
    const width = Math.min(right, document.documentElement.clientWidth) - Math.max(left, 0) - padding
    const lines = whiteSpace === 'normal' ? Math.floor(height / Number.parseFloat(fontSize)) : 1
    const isCutOff = height > 0 && context.measureText(text).width > width * lines + TOLERANCE
    return isCutOff ? [`"${text}" is cut off by select`] : []
  })
}

function contains(outer: DOMRect, inner: DOMRect, tolerance = TOLERANCE): boolean {
  return (
    Math.max(
      outer.left - inner.left,
      inner.right - outer.right,
      outer.top - inner.top,
      inner.bottom - outer.bottom,
    ) <= tolerance
  )
}

function describe({ localName, classList }: Element): string {
  return localName === 'html' ? 'the window' : [localName, ...classList].join('.')
}
