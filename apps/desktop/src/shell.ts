import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { type ControlClient, createControlClient } from '@askee/client'
import { errorText, systemClock, systemTimers } from '@askee/core'
import type { DesktopBridge, DesktopSettings } from '@askee/dashboard/desktop'
import { getMessages, type Language, type Messages, selectLanguage } from '@askee/dashboard/i18n'
import { linkScreen, performAction } from './actions.ts'
import { type AgentMonitor, monitorAgent } from './agent/monitor.ts'
import type { AgentLaunchSettings } from './agent/process.ts'
import { listAlarms, listDamage, needsRepair } from './agent/status.ts'
import { buildApplicationMenu } from './app-menu.ts'
import { serveBridge } from './bridge.ts'
import { startWatchdog } from './crash-recovery.ts'
import { findLinkArgument, isInvitationLink } from './deep-link.ts'
import { protectDiskReserve } from './downloads.ts'
import type { ElectronApi } from './electron.ts'
import { APP_ID, TOAST_ACTIVATOR_CLSID } from './identity.ts'
import { type LoginItem, START_HIDDEN_OPTION } from './login-item.ts'
import { createLoginItemRelease } from './login-release.ts'
import { createNotificationSender, type NotificationSender } from './notification-sender.ts'
import { createNotifier } from './notifications.ts'
import { placePrompt } from './prompt-frame.ts'
import { scanScreens } from './scan-screen.ts'
import { launchSelfTest } from './self-test/launch.ts'
import { openSettings } from './settings.ts'
import { spawnDetached } from './spawn-detached.ts'
import { createTrayView, type TrayView } from './tray/icon.ts'
import type { TrayAction } from './tray/items.ts'
import { followLanguage } from './tray/language.ts'
import { buildTrayModel } from './tray/model.ts'
import { listQuestions } from './tray/questions.ts'
import { describeStatus } from './tray/status-text.ts'
import { createUpgradeDetector } from './upgrade.ts'
import { type AgentWindow, createAgentWindow, STORAGE_PARTITION } from './window.ts'

/** How often the app checks for thanks, news and an upgrade of its files. */
const CHECK_PERIOD_MS = 60_000
const STOP_RETRY_MS = 3000
/** The option that ends a running app and its agent. */
const QUIT = '--quit'
/** With this further option the agent keeps running. The Windows installer stops it later. */
const KEEP_AGENT = '--keep-agent'

export interface DesktopAppInit {
  readonly program: AgentLaunchSettings
  /** Control socket of the agent. */
  readonly socket: string
  /** Folder of the built app, with its preload script and tray icons. */
  readonly folder: string
  /** The command line that starts this app, used to restart it. */
  readonly self: readonly string[]
  /** Command line arguments, which may include an invitation link. */
  readonly args: readonly string[]
  /** The number of consecutive crashes before this run. */
  readonly crashes: number
  /** The Node executable that runs the watchdog; null in a checkout, which is not restarted after a crash. */
  readonly node: string | null
  /** Null if the app cannot start at login. */
  readonly atLogin: LoginItem | null
}

/** The parts of the running app, which its self-test operates. */
export interface DesktopApp {
  readonly client: ControlClient
  readonly agent: AgentMonitor
  readonly tray: TrayView
  readonly window: AgentWindow
  readonly prompt: AgentWindow
  readonly bridge: DesktopBridge
  readonly notifications: NotificationSender
  messages(): Messages
  perform(act: TrayAction): void
}

/** Runs the app: the tray icon, its menu and the windows. A second instance passes its link to the first. */
export async function runDesktopApp(
  electron: ElectronApi,
  init: DesktopAppInit,
): Promise<DesktopApp | undefined> {
  const { app, Menu, Notification } = electron
  const { atLogin } = init
  if (!app.requestSingleInstanceLock() || init.args.includes(QUIT)) return void app.quit()
  if (process.platform === 'win32') {
    // Windows shows notifications only for an id that a shortcut in the Start menu has.
    app.setAppUserModelId(APP_ID)
    // The tests' Electron lacks this method.
    app.setToastActivatorCLSID?.(TOAST_ACTIVATOR_CLSID)
  }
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
  let isExiting = false
  /** Ends the app, but not the agent. */
  const exit = (): void => {
    isExiting = true
    agent.close()
    app.quit()
  }
  /** Ends the agent and the app. If a second attempt to stop the agent also fails, the icon stays. */
  const quit = (): void => {
    // A log-out may be ending the agent too.
    const stopAgain = (): Promise<void> => systemTimers.sleep(STOP_RETRY_MS).then(agent.stop)
    agent.stop().catch(stopAgain).then(exit, reportFailure)
  }
  // macOS delivers links through this event, even before the app is ready.
  app.on('open-url', (event, url) => {
    event.preventDefault()
    if (isInvitationLink(url)) openApp(url)
  })
  app.on('second-instance', (_event, argv) => {
    if (argv.includes(KEEP_AGENT)) exit()
    else if (argv.includes(QUIT)) quit()
    else if (!argv.includes(START_HIDDEN_OPTION)) openApp(findLinkArgument(argv))
  })
  app.on('activate', () => openApp(null))
  // The Dock's Quit, a log-out and signals arrive here. Without its icon, nobody would see that the agent still works.
  app.on('before-quit', (event) => {
    if (isExiting || (!init.args.includes('--data') && isAgentAService())) return
    event.preventDefault()
    quit()
  })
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

  const settings = openSettings(join(app.getPath('userData'), 'settings.json'))
  const language = (): Language => selectLanguage([settings.get().language, app.getLocale()])
  const loadMessages = (): Messages => {
    const loaded = getMessages(language())
    Menu.setApplicationMenu(Menu.buildFromTemplate(buildApplicationMenu(loaded, quit)))
    return loaded
  }
  let messages = loadMessages()
  let hasSession = false
  const followWindows = (): void => {
    const isOpen = window.isOpen() || prompt.isOpen()
    // The Dock shows the app only while it has a window.
    if (process.platform === 'darwin') app.setActivationPolicy(isOpen ? 'regular' : 'accessory')
    if (hasSession || !(isOpen || settings.get().language === null)) return
    hasSession = true
    const session = electron.session.fromPartition(STORAGE_PARTITION)
    protectDiskReserve(session, (path) => electron.dialog.showErrorBox('Askee', messages.tray.notSaved(path)))
    followLanguage(session, settings, () => {
      messages = loadMessages()
      draw()
    })
  }
  const tray = createTrayView(electron, join(init.folder, 'pictures'), {
    // A click on the icon does not start an agent that the user has stopped.
    onClick() {
      shouldShow = true
      showIfWanted?.()
    },
    onAction: perform,
  })
  const page = { messages: () => messages, preload: join(init.folder, 'preload.js'), onToggle: followWindows }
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

  const notifications = createNotificationSender(electron, { onAction: perform, onOutcome: draw })
  const notifier = createNotifier(settings, notifications.send)
  const readSettings = (): DesktopSettings => {
    const stored = settings.get()
    return {
      startAtLogin: atLogin?.isSet() ?? null,
      isLoginAnswered: stored.isLoginAnswered,
      notifications: stored.notifications,
      isBlocked: stored.notifications && notifications.isBlocked(),
    }
  }
  let selfTest: ReturnType<typeof launchSelfTest> | undefined
  const bridge: DesktopBridge = {
    settings: async () => readSettings(),
    async setSettings({ startAtLogin, ...others }) {
      if (startAtLogin !== undefined) atLogin?.set(startAtLogin)
      settings.set({ ...others, ...(startAtLogin !== undefined && { isLoginAnswered: true }) })
      draw()
      return readSettings()
    },
    scanScreen() {
      // The practice project's code is in the app's own window, which must then stay in view.
      const showsCode = window.current()?.webContents.getURL().includes('#practice')
      const announce = (): void =>
        void notifications.send({ title: messages.tray.scanScreen, body: messages.prompt.shareScreen })
      return scanScreens(electron, [showsCode ? undefined : window.current(), prompt.current()], announce)
    },
    selfTest() {
      // Chromium's switches, such as those for a machine without a GPU, must reach the tested app too.
      const switches = init.args.filter((one) => /^--(?:no-sandbox|disable-|ozone-)/.test(one))
      selfTest ??= launchSelfTest(
        init.program.command,
        [...init.self, ...switches],
        app.getPath('downloads'),
      ).finally(() => {
        selfTest = undefined
      })
      return selfTest
    },
    openWindow: (screen) => (screen.startsWith('prompt/') ? prompt : window).open(screen),
  }
  serveBridge(electron.ipcMain, (url) => window.showsPage(url) || prompt.showsPage(url), bridge)

  function draw(): void {
    // Any change to TZ, even a deletion, makes Node detect the system's time zone again.
    if (process.env.TZ === undefined) delete process.env.TZ
    const [status, now] = [agent.status(), systemClock.now()]
    const questions = listQuestions(status, messages, now)
    tray.draw(
      buildTrayModel(status, {
        messages,
        language: language(),
        settings: readSettings(),
        questions,
        now,
      }),
    )
    // An invitation may be on screen in the prompt. It is announced if it is still unanswered when the prompt has closed.
    const unseen = questions.filter(({ type }) => type !== 'invitation' || !prompt.isOpen())
    notifier.announceQuestions(unseen, messages)
    notifier.announceAlarms(listAlarms(status), messages)
    notifier.announceDamage(listDamage(status), messages)
  }

  function perform(act: TrayAction): void {
    performAction({ client, agent, window, prompt, bridge, exit }, act).then(
      // The monitor reports an agent that does not answer.
      () => agent.poll().catch(() => undefined),
      reportFailure,
    )
  }

  function reportFailure(error: unknown): void {
    void notifications.send({ title: messages.failed, body: errorText(error) })
  }

  showIfWanted = () => {
    if (!shouldShow) return
    const status = agent.status()
    const repair = { label: messages.damage.repair, onPress: () => perform({ type: 'repair' }) }
    if (status.agent !== 'answers')
      return (link === null ? window : prompt).say(
        describeStatus(status, messages),
        needsRepair(status) ? repair : undefined,
      )
    if (link === null || window.showsNotice()) perform({ type: 'open', screen: 'now' })
    if (link !== null) perform({ type: 'prompt', screen: linkScreen(link) })
    link = null
    shouldShow = false
  }
  followWindows()
  if (process.platform === 'win32' && init.node !== null) notifier.explainFirewall(messages)
  agent.onReconnect(() => {
    for (const one of [window, prompt]) void one.follow().catch(() => undefined)
  })
  const followConsents = createLoginItemRelease(client, atLogin, settings)
  agent.onChange((status) => {
    draw()
    followConsents(status).then(draw, () => undefined)
    // macOS asks for the permission at the first call. After a consent, the user knows what it is for.
    if (
      status.agent === 'answers' &&
      status.consents.some(({ live }) => live) &&
      settings.get().notifications
    )
      Notification.isSupported()
    if (status.agent === 'gone' && !status.willRestart) {
      const { say, because } = describeStatus(status, messages)
      void notifications.send({ title: say, body: because })
      // Nothing runs until the user presses the button.
      shouldShow ||= needsRepair(status)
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
    // Thanks and news could be an impostor's.
    if (listAlarms(status).length > 0) return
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
  return { client, agent, tray, window, prompt, bridge, notifications, perform, messages: () => messages }
}

/** Whether the user has chosen to run the agent as a systemd service, which is meant to outlive a log-out. */
function isAgentAService(): boolean {
  if (process.platform !== 'linux') return false
  return spawnSync('systemctl', ['--user', '--quiet', 'is-active', 'askee'], { timeout: 3000 }).status === 0
}
