import axe from 'axe-core'

/**
 * Drives the app's page over the Chrome DevTools Protocol, because current drivers do not support this old Electron.
 */
export class AppPageDriver {
  readonly #port: number
  readonly #screen: string

  /** @param screen a part of the page's URL, which selects among several windows */
  constructor(port: number, screen = '') {
    this.#screen = screen
    this.#port = port
  }

  /** Evaluates an expression in the page. Returns undefined while there is no page. */
  async evaluate(expression: string): Promise<unknown> {
    const pages = await fetch(`http://127.0.0.1:${this.#port}/json`).then(
      (answer) => answer.json() as Promise<{ type: string; url: string; webSocketDebuggerUrl: string }[]>,
      () => [],
    )
    const page = pages.find(({ type, url }) => type === 'page' && url.includes(this.#screen))
    if (page === undefined) return undefined
    const socket = new WebSocket(page.webSocketDebuggerUrl)
    try {
      return await new Promise((resolve) => {
        // The page has just closed.
        socket.onerror = () => resolve(undefined)
        socket.onclose = () => resolve(undefined)
        socket.onopen = () =>
          socket.send(
            JSON.stringify({
              id: 1,
              method: 'Runtime.evaluate',
              params: { expression, returnByValue: true, awaitPromise: true },
            }),
          )
        socket.onmessage = ({ data }) => resolve(JSON.parse(String(data)).result?.result?.value)
      })
    } finally {
      socket.close()
    }
  }

  async text(): Promise<string> {
    return String((await this.evaluate('document.body.innerText')) ?? '')
  }

  /** Returns the position on the screen of the button whose text begins with `label`, if it is enabled and wholly in view. */
  async locate(label: string): Promise<[x: number, y: number] | undefined> {
    return (await this.evaluate(`{
      const box = [...document.querySelectorAll('button:enabled:not([aria-disabled=true]), a[role=button]')]
        .find((one) => one.textContent.trim().startsWith(${JSON.stringify(label)}))?.getBoundingClientRect()
      box?.bottom <= innerHeight
        ? [screenX + box.x + box.width / 2, screenY + outerHeight - innerHeight + box.y + box.height / 2].map(Math.round)
        : undefined
    }`)) as [number, number] | undefined
  }

  /** Returns the rules of axe-core that the page violates. */
  findAccessibilityViolations(): Promise<unknown> {
    return this.evaluate(`${axe.source}; axe.run().then(({ violations }) => violations.map(({ id }) => id))`)
  }

  /** Clicks the button or link with this text. Returns false if there is none. */
  async press(label: string): Promise<boolean> {
    const found = `[...document.querySelectorAll('button, a')].find((one) => one.textContent.trim() === ${JSON.stringify(label)})`
    return (await this.evaluate(`(${found})?.click() === undefined && ${found} !== undefined`)) === true
  }
}
