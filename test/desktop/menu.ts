import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { waitForCondition } from '../e2e/mesh.ts'
import type { DesktopTestMachine } from './machine.ts'

/** An enabled menu item. */
interface Item {
  readonly label: string
  readonly items: readonly Item[]
}

/** Returns a script that writes each new tray menu to `file`, and creates `file.chosen` when an item is chosen. */
const recorder = (file: string): string => `{
  const { renameSync, writeFileSync } = require('fs')
  const { prototype } = require('electron').Tray
  const { setContextMenu } = prototype
  const file = ${JSON.stringify(file)}
  const list = (menu) => menu.items.filter((item) => item.enabled && item.label).map((item) => {
    const { label, click, submenu } = item
    if (submenu) return { label, items: list(submenu) }
    item.click = (...args) => {
      writeFileSync(file + '.chosen', '')
      click(...args)
    }
    return { label, items: [] }
  })
  prototype.setContextMenu = function (menu) {
    const items = list(menu)
    setContextMenu.call(this, menu)
    writeFileSync(file + '.new', JSON.stringify({ version: Math.random(), items }))
    renameSync(file + '.new', file)
  }
}
`

/**
 * Operates the app's tray menu with the real pointer and keyboard.
 *
 * X11 does not expose a menu's items, so the driver injects a script into the app that writes them to a file.
 */
export class TrayMenuDriver {
  readonly #machine: DesktopTestMachine
  readonly #file: string

  /** @param resources the app's `resources` folder in the test machine. The app must not have started yet. */
  constructor(machine: DesktopTestMachine, resources: string) {
    this.#machine = machine
    this.#file = join(machine.shared, 'menu.json')
    const [main, copy] = [join(resources, 'app/main.js'), join(machine.shared, 'main.js')]
    machine.run('cp', main, copy)
    writeFileSync(copy, recorder(this.#file) + readFileSync(copy, 'utf8'))
    machine.run('cp', copy, main)
  }

  /**
   * Waits until the menu has an item, and chooses it.
   *
   * @param labels the path to the item, such as `['Pause', '15 minutes']`. Each entry matches a substring of a label.
   */
  async choose(labels: readonly string[], screenshot?: string): Promise<void> {
    const isChosen = (): boolean => existsSync(`${this.#file}.chosen`)
    rmSync(`${this.#file}.chosen`, { force: true })
    // The app closes an open menu when it replaces it. Then the next attempt opens the new one.
    await waitForCondition(labels.join(' ▸ '), async () => {
      if (!findKeys(this.#read().items, labels) || !(await this.#open())) return false
      const { version, items } = this.#read()
      const keys = findKeys(items, labels)
      if (!keys) return false
      this.#machine.run('xdotool', 'key', ...keys)
      if (screenshot !== undefined) this.#machine.screenshot(screenshot)
      this.#machine.run('xdotool', 'key', 'Return')
      await waitForCondition('the choice', async () => isChosen() || this.#read().version !== version)
      return isChosen()
    })
  }

  #read(): { version?: number; items: readonly Item[] } {
    return existsSync(this.#file) ? JSON.parse(readFileSync(this.#file, 'utf8')) : { items: [] }
  }

  /** Returns false if there is no icon yet, or if the menu did not stay open. */
  async #open(): Promise<boolean> {
    const shell = (script: string): string => this.#machine.run('bash', '-c', `${script} 2>/dev/null; true`)
    const isOpen = async (): Promise<boolean> =>
      shell('xdotool search --maxdepth 1 --onlyvisible --class askee | xargs -n1 -r xprop -id').includes(
        '_NET_WM_WINDOW_TYPE_POPUP_MENU',
      )
    if (await isOpen()) return true
    if (!shell('xwininfo -name panel -tree').includes('askee')) return false
    this.#machine.run('xdotool', 'mousemove', '12', '16', 'click', '3')
    return waitForCondition('the menu', isOpen, 20).then(
      () => true,
      () => false,
    )
  }
}

/** Returns the keys that select an item in a menu that has just opened, or undefined if there is no such item. */
function findKeys(items: readonly Item[], labels: readonly string[]): string[] | undefined {
  const keys: string[] = []
  let level = items
  for (const label of labels) {
    const index = level.findIndex((item) => item.label.includes(label))
    if (index < 0) return undefined
    // Down selects the first item of the menu, and Right the first item of a submenu.
    keys.push(level === items ? 'Down' : 'Right', ...Array<string>(index).fill('Down'))
    level = level[index]?.items ?? []
  }
  return keys
}
