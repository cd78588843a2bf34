import { join } from 'node:path'
import { createControlClient } from '@askee/client'
import { errorText, systemClock, systemTimers } from '@askee/core'
import type { DesktopBridge, DesktopSettings } from '@askee/dashboard/desktop'
import { linkScreen, performAction } from './actions.ts'
import { monitorAgent } from './agent/monitor.ts'
import type { AgentLaunchSettings } from './agent/process.ts'
import { serveBridge } from './bridge.ts'
import { startWatchdog } from './crash-recovery.ts'
import { findLinkArgument, isInvitationLink } from './deep-link.ts'
import type { ElectronApi } from './electron.ts'
import { APP_ID } from './identity.ts'
import { createLoginItem, START_HIDDEN_OPTION } from './login-item.ts'
import { createNotifier, type Notice } from './notifications.ts'
import { placePrompt } from './prompt-frame.ts'
import { scanScreens } from './scan-screen.ts'
import { openSettings } from './settings.ts'
import { spawnDetached } from './spawn-detached.ts'
import { createTrayView } from './tray/icon.ts'
import { loadMessages } from './tray/language.ts'
import { buildTrayModel, type TrayAction } from './tray/model.ts'
import { listQuestions } from './tray/questions.ts'
import { describeStatus } from './tray/status-text.ts'
import { createUpgradeDetector } from './upgrade.ts'
import { createAgentWindow, STORAGE_PARTITION } from './window.ts'

/** How often the app checks for thanks, news and an upgrade of its files. */
const CHECK_PERIOD_MS = 60_000
/** The option that ends a running app, which the Windows installer uses. The agent keeps running. */
const QUIT = '--quit'

export interface DesktopAppInit {
  readonly program: AgentLaunchSettings
  /** Control socket of the agent. */
  readonly socket: string
  /** Folder of the built app, with its preload script and tray icons. */
  readonly folder: string
  /** The command line that starts this app, used to start it at login and to register it for invitation links. */
  readonly self: readonly string[]
  /** Command line arguments, which may include an invitation link. */
  readonly args: readonly string[]
  /** The number of consecutive crashes before this run. */
  readonly crashes: number
  /** The Node executable that runs the watchdog; null in a checkout, which is not restarted after a crash. */
  readonly node: string | null
}

/** Runs the app: the tray icon, its menu and the windows. A second instance passes its link to the first. */
export async function runDesktopApp(electron: ElectronApi, init: DesktopAppInit): Promise<void> {
  const { app, Notification } = electron
  if (!app.requestSingleInstanceLock() || init.args.includes(QUIT)) return app.quit()
  // Windows shows notifications only for an id that a shortcut in the Start menu has.
  if (process.platform === 'win32') app.setAppUserModelId(APP_ID)
  const client = createControlClient(init.socket)
  // The agent starts more slowly than Electron, so start both in parallel.
  // A crash of the app must not start an agent that the user has stopped.
  const agent = monitorAgent(client, init.program, { shouldStart: init.crashes === 0 })
  let link = findLinkArgument(init.args)
  /** Whether to show a window once the agent is ready, as when the user starts the app by hand or opens a link. */
  let shouldShow = link !== null || !init.args.includes(START_HIDDEN_OPTION)
  /** Undefined until the tray and the windows exist. */
  let showIfWanted: (() => void) | undefined

  const openApp = (given: string | null): void => {
    link = given ?? link
    shouldShow = true
    const current = agent.status().agent
    if (current === 'gone' || current === 'stopped') agent.start()
    showIfWanted?.()
  }
  const exit = (): void => {
    agent.close()
    app.quit()
  }
  // macOS delivers links through this event, even before the app is ready.
  app.on('open-url', (event, url) => {
    event.preventDefault()
    if (isInvitationLink(url)) openApp(url)
  })
  app.on('second-instance', (_event, argv) => {
    if (argv.includes(QUIT)) exit()
    else if (!argv.includes(START_HIDDEN_OPTION)) openApp(findLinkArgument(argv))
  })
  app.on('activate', () => openApp(null))
  // The icon stays when the windows are closed.
  app.on('window-all-closed', () => undefined)
  await app.whenReady()
  if (process.platform === 'darwin' && app.getLoginItemSettings().wasOpenedAtLogin) shouldShow = link !== null
  const [file = '', ...first] = init.self
  const kept = init.args.filter((argument) => !isInvitationLink(argument) && argument !== START_HIDDEN_OPTION)
  const restartArgs = [...first, ...kept, START_HIDDEN_OPTION]
  // Without a display the app never gets here, so a restart after a log-out is not repeated.
  if (init.node !== null) {
    const stopWatchdog = startWatchdog(init.node, join(init.folder, 'watchdog.js'), {
      command: [file, ...restartArgs],
      crashes: init.crashes,
    })
    app.on('before-quit', stopWatchdog)
  }
  // On Linux the package's desktop entry registers the scheme, and this call would block on shell scripts.
  if (process.platform !== 'linux') app.setAsDefaultProtocolClient('askee', file, first)

  const { cookies } = electron.session.fromPartition(STORAGE_PARTITION)
  let messages = await loadMessages(cookies, app.getLocale())
  const tray = createTrayView(electron, join(init.folder, 'pictures'), {
    onClick: () => openApp(null),
    onAction: perform,
  })
  const page = { messages: () => messages, preload: join(init.folder, 'preload.js') }
  const window = createAgentWindow(electron, client, { ...page, frame: () => ({ width: 1080, height: 760 }) })
  const prompt = createAgentWindow(electron, client, {
    ...page,
    frame() {
      const [{ screen }, anchor] = [electron, tray.position()]
      const display =
        anchor === undefined ? screen.getPrimaryDisplay() : screen.getDisplayNearestPoint(anchor)
      return { ...placePrompt(display.workArea, anchor), maximizable: false, fullscreenable: false }
    },
  })

  const settings = openSettings(join(app.getPath('userData'), 'settings.json'))
  // A checkout is started through npm, which a login item cannot do.
  const atLogin = app.isPackaged ? createLoginItem(app, init.self) : null
  const readSettings = (): DesktopSettings => {
    const { isLoginAnswered, notifications } = settings.get()
    return { startAtLogin: atLogin?.isSet() ?? null, isLoginAnswered, notifications }
  }
  const bridge: DesktopBridge = {
    settings: async () => readSettings(),
    async setSettings({ startAtLogin, ...others }) {
      if (startAtLogin !== undefined) atLogin?.set(startAtLogin)
      settings.set({ ...others, ...(startAtLogin !== undefined && { isLoginAnswered: true }) })
      draw()
      return readSettings()
    },
    scanScreen: () => scanScreens(electron),
    openWindow: (screen) => window.open(screen),
  }
  serveBridge(electron.ipcMain, (url) => window.showsPage(url) || prompt.showsPage(url), bridge)

  /** The latest notifications. The references keep their click handlers alive. */
  let shown: readonly object[] = []
  const notify = ({ title, body, act }: Notice): void => {
    process.stderr.write(`${title} ${body}\n`)
    if (!Notification.isSupported()) return
    // Notification servers on Linux read the body as markup.
    const notification = new Notification({ title, body: body.replace(/</g, '‹').replace(/>/g, '›') })
    if (act !== undefined) notification.on('click', () => perform(act))
    notification.show()
    shown = [...shown.slice(-15), notification]
  }
  const notifier = createNotifier(settings, notify)

  function draw(): void {
    // Any change to TZ, even a deletion, makes Node detect the system's time zone again.
    if (process.env.TZ === undefined) delete process.env.TZ
    const [status, now] = [agent.status(), systemClock.now()]
    const questions = listQuestions(status, messages, now)
    tray.draw(buildTrayModel(status, { messages, settings: readSettings(), questions, now }))
    // An invitation may be on screen in the prompt. It is announced if it is still unanswered when the prompt has closed.
    const unseen = questions.filter(({ type }) => type !== 'invitation' || !prompt.isOpen())
    notifier.announceQuestions(unseen, messages)
  }

  function perform(act: TrayAction): void {
    performAction({ client, agent, window, prompt, bridge, exit }, act).then(
      // The monitor reports an agent that does not answer.
      () => agent.poll().catch(() => undefined),
      (error: unknown) => notify({ title: messages.failed, body: errorText(error) }),
    )
  }

  showIfWanted = () => {
    if (!shouldShow) return
    const status = agent.status()
    if (status.agent !== 'answers')
      return (link === null ? window : prompt).say(describeStatus(status, messages))
    if (link === null || window.showsNotice()) perform({ type: 'open', screen: 'now' })
    if (link !== null) perform({ type: 'prompt', screen: linkScreen(link) })
    link = null
    shouldShow = false
  }
  cookies.on('changed', async () => {
    messages = await loadMessages(cookies, app.getLocale())
    draw()
  })
  agent.onReconnect(() => {
    for (const one of [window, prompt]) void one.follow().catch(() => undefined)
  })
  agent.onChange((status) => {
    draw()
    if (status.agent === 'gone' && !status.willRestart) {
      const { say, because } = describeStatus(status, messages)
      notify({ title: say, body: because })
    }
    showIfWanted?.()
  })

  const isUpgraded = createUpgradeDetector(init.folder)
  const check = async (): Promise<void> => {
    draw()
    const status = agent.status()
    if (status.agent !== 'answers') return
    if (atLogin?.isSet() === false && status.consents.some(({ live }) => live))
      notifier.askAboutLogin(messages)
    if (isUpgraded() && !window.isOpen() && !prompt.isOpen()) return restart()
    notifier.announceStory(await client.projects(), messages, systemClock.now())
  }
  /** Restarts the agent and the app in the installed version. The agent first lets its tasks finish. */
  const restart = async (): Promise<void> => {
    if ((await client.status(undefined, 0)).upgradedTo !== undefined) await client.restart()
    app.releaseSingleInstanceLock()
    spawnDetached(file, restartArgs)
    exit()
  }
  // A failed check is repeated in the next period.
  systemTimers.every(CHECK_PERIOD_MS, () => void check().catch(() => undefined))
}
