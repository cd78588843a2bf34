import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { errorText } from '@askee/core'
import { followAgent } from './agent/follow.ts'
import type { AgentProgram } from './agent/process.ts'
import type { Sight } from './agent/sight.ts'
import { isLink, linkAmong } from './deep-link.ts'
import type { Electron, MenuItem, Tray } from './electron.ts'
import { loginItem } from './login-item.ts'
import { type TrayAct, type TrayItem, trayModel } from './tray/model.ts'
import { sentenceFor } from './tray/sentence.ts'
import { chosenWords } from './tray/words.ts'
import { agentWindow, PARTITION } from './window.ts'

/** As the menu says. */
const ANYWAY_MS = 30 * 60_000

export interface ShellInit {
  readonly program: AgentProgram
  /** Control socket of the agent. */
  readonly socket: string
  /** Folder of the tray's pictures. */
  readonly pictures: string
  /** What starts this app again, for the login item and for links. */
  readonly self: readonly string[]
  /** Arguments of this start, an invitation perhaps among them. */
  readonly args: readonly string[]
}

/** The app: a tray icon that shows the agent's state, its menu, and the window. Another start hands its link over to the first. */
export async function runShell(electron: Electron, init: ShellInit): Promise<void> {
  const { app, Tray, Menu, Notification, nativeImage } = electron
  if (!app.requestSingleInstanceLock()) {
    app.quit()
    return
  }
  const client = createControlClient(init.socket)
  // The agent needs longer to start than Electron: both do it at once.
  const agent = followAgent(client, init.program)
  const window = agentWindow(electron, client, () => words)
  let link = linkAmong(init.args)
  /** Whether the person waits for the window: a start by hand shows it, and so does a link. */
  let isAwaited = link !== null || !init.args.includes('--hidden')

  const show = (): void => {
    const screen = link === null ? 'now' : `join/${encodeURIComponent(link)}`
    link = null
    isAwaited = false
    void perform({ type: 'open', screen })
  }
  const openApp = (given: string | null): void => {
    link = given ?? link
    isAwaited = true
    const seen = agent.sight().agent
    if (seen === 'gone' || seen === 'stopped') agent.start()
    if (seen === 'answers' && app.isReady()) show()
  }
  // macOS hands links over by this event, also before the app is ready.
  app.on('open-url', (event, url) => {
    event.preventDefault()
    if (isLink(url)) openApp(url)
  })
  app.on('second-instance', (_event, argv) => openApp(linkAmong(argv)))
  app.on('activate', () => openApp(null))
  // The icon stays when the window is closed.
  app.on('window-all-closed', () => undefined)
  await app.whenReady()
  const [file = '', ...first] = init.self
  // On Linux the package's desktop entry says it, and Electron would wait here for a chain of shell scripts.
  if (process.platform !== 'linux') app.setAsDefaultProtocolClient('askee', file, first)

  const { cookies } = electron.session.fromPartition(PARTITION)
  let words = await chosenWords(cookies, app.getLocale())
  // What starts an app from a checkout is npm, which a login item does not know.
  const atLogin = app.isPackaged ? loginItem(app, init.self) : null
  const tell = (title: string, body: string): void => {
    process.stderr.write(`${title} ${body}\n`)
    if (Notification.isSupported()) new Notification({ title, body }).show()
  }
  const picture = (name: string) => {
    const image = nativeImage.createFromPath(join(init.pictures, `${name}.png`))
    image.setTemplateImage(true)
    return image
  }
  const icon: Tray = new Tray(picture('stopped'))
  icon.on('click', () => openApp(null))
  let drawn = ''
  const draw = (sight: Sight): void => {
    // Any change to TZ, even a deletion, makes Node detect the system's time zone again.
    if (process.env.TZ === undefined) delete process.env.TZ
    const model = trayModel(sight, { words, startsAtLogin: atLogin?.isSet() ?? null })
    // A new menu closes one that is open.
    if (JSON.stringify(model) === drawn) return
    drawn = JSON.stringify(model)
    icon.setImage(picture(model.icon))
    icon.setToolTip(model.tip)
    icon.setContextMenu(Menu.buildFromTemplate(model.items.map((item) => menuItem(item, perform))))
  }
  cookies.on('changed', async () => {
    words = await chosenWords(cookies, app.getLocale())
    draw(agent.sight())
  })
  let before: Sight['agent'] = 'starting'
  agent.onChange((sight) => {
    draw(sight)
    const { say, because } = sentenceFor(sight, words)
    if (sight.agent === 'gone') tell(say, because)
    if (sight.agent !== 'answers') {
      if (isAwaited) window.say({ say, because })
    } else if (isAwaited) show()
    else if (before !== 'answers') window.follow().catch(() => undefined)
    before = sight.agent
  })

  async function perform(act: TrayAct): Promise<void> {
    try {
      switch (act.type) {
        case 'pause':
          await client.pause(act.request)
          break
        case 'resume':
          await client.resumeWork()
          break
        case 'run-anyway':
          await client.runAnyway({ forMs: ANYWAY_MS })
          break
        case 'finish':
          await client.finish()
          break
        case 'revoke':
          await client.revoke(act.consent, 'ended from the tray')
          break
        case 'start':
          return agent.start()
        case 'stop':
          return await agent.stop()
        case 'open':
          return await window.open(act.screen)
        case 'at-login':
          atLogin?.set(act.isWanted)
          return draw(agent.sight())
        case 'quit':
          agent.leave()
          return app.quit()
      }
      await agent.look()
    } catch (error) {
      tell(words.failed, errorText(error))
    }
  }
}

function menuItem(item: TrayItem, perform: (act: TrayAct) => unknown): MenuItem {
  if (item.type === 'line') return { type: 'separator' }
  // One of these marks a letter as a short cut; two are one.
  const label = item.label.replace(/&/g, '&&')
  if (item.type === 'text') return { label, enabled: false }
  if (item.type === 'more') return { label, submenu: item.items.map((inner) => menuItem(inner, perform)) }
  const { act, isChecked } = item
  const click = (): void => void perform(act)
  return isChecked === undefined ? { label, click } : { label, click, type: 'checkbox', checked: isChecked }
}
