import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { errorText, systemTimers } from '@askee/core'
import type { MenuItemConstructorOptions } from 'electron'
import { monitorAgent } from './agent/monitor.ts'
import type { AgentLaunchSettings } from './agent/process.ts'
import type { AgentStatus } from './agent/status.ts'
import { findLinkArgument, isInvitationLink } from './deep-link.ts'
import type { ElectronApi } from './electron.ts'
import { APP_ID } from './identity.ts'
import { createLoginItem, START_HIDDEN_OPTION } from './login-item.ts'
import { loadMessages } from './tray/language.ts'
import {
  buildTrayModel,
  listConsentRequests,
  listRenewalReminders,
  type TrayAction,
  type TrayItem,
} from './tray/model.ts'
import { describeStatus } from './tray/status-text.ts'
import { createAgentWindow, STORAGE_PARTITION } from './window.ts'

/** How long the menu item "run anyway" overrides the user's rules. It must match the item's label. */
const ANYWAY_MS = 30 * 60_000
/** How often the tray is redrawn, so that it shows consents that have become due for renewal. */
const RENEWAL_PERIOD_MS = 60_000
/** The option that ends a running app, which the Windows installer uses. The agent keeps running. */
const QUIT = '--quit'

export interface DesktopAppInit {
  readonly program: AgentLaunchSettings
  /** Control socket of the agent. */
  readonly socket: string
  /** Folder of the tray icons. */
  readonly pictures: string
  /** The command line that starts this app, used to start it at login and to register it for invitation links. */
  readonly self: readonly string[]
  /** Command line arguments, which may include an invitation link. */
  readonly args: readonly string[]
}

/** Runs the app: the tray icon, its menu and the window. A second instance passes its link to the first. */
export async function runDesktopApp(electron: ElectronApi, init: DesktopAppInit): Promise<void> {
  const { app, Tray, Menu, Notification, nativeImage } = electron
  if (!app.requestSingleInstanceLock() || init.args.includes(QUIT)) return app.quit()
  // Windows shows notifications only for an id that a shortcut in the Start menu has.
  if (process.platform === 'win32') app.setAppUserModelId(APP_ID)
  const client = createControlClient(init.socket)
  // The agent starts more slowly than Electron, so start both in parallel.
  const agent = monitorAgent(client, init.program)
  const window = createAgentWindow(electron, client, () => messages)
  let link = findLinkArgument(init.args)
  /** Whether to show the window once the agent is ready, as when the user starts the app by hand or opens a link. */
  let shouldShow = link !== null || !init.args.includes(START_HIDDEN_OPTION)

  const show = (): void => {
    const screen = link === null ? 'now' : `join/${encodeURIComponent(link)}`
    link = null
    shouldShow = false
    void perform({ type: 'open', screen })
  }
  const openApp = (given: string | null): void => {
    link = given ?? link
    shouldShow = true
    const current = agent.status().agent
    if (current === 'gone' || current === 'stopped') agent.start()
    if (current === 'answers' && app.isReady()) show()
  }
  // macOS delivers links through this event, even before the app is ready.
  app.on('open-url', (event, url) => {
    event.preventDefault()
    if (isInvitationLink(url)) openApp(url)
  })
  app.on('second-instance', (_event, argv) => {
    if (argv.includes(QUIT)) void perform({ type: 'quit' })
    else if (!argv.includes(START_HIDDEN_OPTION)) openApp(findLinkArgument(argv))
  })
  app.on('activate', () => openApp(null))
  // The icon stays when the window is closed.
  app.on('window-all-closed', () => undefined)
  await app.whenReady()
  if (process.platform === 'darwin' && app.getLoginItemSettings().wasOpenedAtLogin) shouldShow = link !== null
  const [file = '', ...first] = init.self
  // On Linux the package's desktop entry registers the scheme, and this call would block on shell scripts.
  if (process.platform !== 'linux') app.setAsDefaultProtocolClient('askee', file, first)

  const { cookies } = electron.session.fromPartition(STORAGE_PARTITION)
  let messages = await loadMessages(cookies, app.getLocale())
  // A checkout is started through npm, which a login item cannot do.
  const atLogin = app.isPackaged ? createLoginItem(app, init.self) : null
  let notification: InstanceType<typeof Notification> | undefined
  const notify = (title: string, body: string, onClick?: () => void): void => {
    process.stderr.write(`${title} ${body}\n`)
    if (!Notification.isSupported()) return
    // The reference keeps the click handler alive.
    notification = new Notification({ title, body })
    if (onClick !== undefined) notification.on('click', onClick)
    notification.show()
  }
  const picture = (name: string) => {
    const image = nativeImage.createFromPath(join(init.pictures, `${name}.png`))
    image.setTemplateImage(true)
    return image
  }
  const icon = new Tray(picture('stopped'))
  icon.on('click', () => openApp(null))
  let drawn = ''
  const announced = new Set<string>()
  /** Notifies the user once for each key. A click opens the consent. */
  const announce = (key: string, consent: string, title: string, body: string): void => {
    if (announced.has(key)) return
    announced.add(key)
    notify(title, body, () => void perform({ type: 'open', screen: `consent/${consent}` }))
  }
  const draw = (status: AgentStatus): void => {
    // Any change to TZ, even a deletion, makes Node detect the system's time zone again.
    if (process.env.TZ === undefined) delete process.env.TZ
    for (const { consent, text, key } of listRenewalReminders(status, messages))
      announce(key, consent, text, messages.renewal.because)
    for (const { consent, text, isUnread } of listConsentRequests(status, messages))
      if (isUnread) announce(consent, consent, text, messages.tray.asksWhy)
    const model = buildTrayModel(status, { messages, startsAtLogin: atLogin?.isSet() ?? null })
    // Replacing the menu would close it if it is open.
    if (JSON.stringify(model) === drawn) return
    drawn = JSON.stringify(model)
    icon.setImage(picture(model.icon))
    icon.setToolTip(model.tip)
    icon.setContextMenu(Menu.buildFromTemplate(model.items.map((item) => menuItem(item, perform))))
  }
  cookies.on('changed', async () => {
    messages = await loadMessages(cookies, app.getLocale())
    draw(agent.status())
  })
  const stopRedrawing = systemTimers.every(RENEWAL_PERIOD_MS, () => draw(agent.status()))
  agent.onReconnect(() => void window.follow().catch(() => undefined))
  agent.onChange((status) => {
    draw(status)
    const { say, because } = describeStatus(status, messages)
    if (status.agent === 'gone') notify(say, because)
    if (status.agent !== 'answers') {
      if (shouldShow) window.say({ say, because })
    } else if (shouldShow) show()
  })

  async function perform(act: TrayAction): Promise<void> {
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
        case 'decline':
          await client.refuseConsent(act.consent, 'declined from the tray')
          break
        case 'renew':
          await client.renew(act.consent, {})
          break
        case 'start':
          return agent.start()
        case 'stop':
          return await agent.stop()
        case 'open':
          return await window.open(act.screen)
        case 'at-login':
          atLogin?.set(act.isWanted)
          return draw(agent.status())
        case 'quit':
          stopRedrawing()
          agent.close()
          return app.quit()
      }
      await agent.poll()
    } catch (error) {
      notify(messages.failed, errorText(error))
    }
  }
}

function menuItem(item: TrayItem, perform: (act: TrayAction) => unknown): MenuItemConstructorOptions {
  if (item.type === 'line') return { type: 'separator' }
  // Electron treats a single & as a mnemonic marker.
  const label = item.label.replace(/&/g, '&&')
  if (item.type === 'text') return { label, enabled: false }
  if (item.type === 'more') return { label, submenu: item.items.map((inner) => menuItem(inner, perform)) }
  const { act, isChecked } = item
  const click = (): void => void perform(act)
  return isChecked === undefined ? { label, click } : { label, click, type: 'checkbox', checked: isChecked }
}
