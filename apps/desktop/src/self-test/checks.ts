/**
 * The app's part of `askee self-test`, which starts it with a temporary folder. That folder holds the plan, and receives a line
 * for each check and the screenshots.
 */
import { appendFileSync, existsSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { systemClock, systemTimers } from '@askee/core'
import type { SelfTestCheck } from '@askee/dashboard/desktop'
import type { BrowserWindow } from 'electron'
import { linkScreen } from '../actions.ts'
import { isTemporaryLocation } from '../applications-folder.ts'
import type { ElectronApi } from '../electron.ts'
import { APP_ID } from '../identity.ts'
import { createLoginItem, locateLoginFile } from '../login-item.ts'
import type { DesktopApp } from '../shell.ts'
import { hasPanel, isIconRegistered } from '../tray/panel.ts'

export const SELF_TEST_OPTION = '--self-test='
const CHECK_TIMEOUT_MS = 25_000
const POLL_MS = 100
const PAINT_MS = 300
const MAX_DETAIL = 200

interface Plan {
  /** An invitation from the test's own project, and a data URL of its QR code. */
  readonly link: string
  readonly picture: string
  /** Whether a Linux desktop has a tray; null if that is unknown. */
  readonly hasTray: boolean | null
  /** The user's real `XDG_CONFIG_HOME`. The app's own is in the temporary folder. */
  readonly configHome: string
}

interface CheckContext {
  readonly electron: ElectronApi
  readonly desktop: DesktopApp
  readonly plan: Plan
  /** Polls until the probe returns a truthy value, and returns it. */
  waitFor<T>(what: string, probe: () => T | Promise<T>): Promise<NonNullable<T>>
  screenshot(window: BrowserWindow, name: string): Promise<void>
}

/** Resolves to what was observed, or to the reason why it cannot be checked. Rejects if the check fails. */
type Check = (context: CheckContext) => Promise<string | { readonly unchecked: string }>

const CHECKS: Readonly<Record<string, Check>> = {
  window: checkWindow,
  tray: checkTray,
  'qr-code': checkScan,
  consent: checkConsent,
  notification: checkNotification,
  'start-at-login': checkLogin,
}

/** Runs the checks, and then quits as the system's Quit command does. */
export async function runSelfTest(electron: ElectronApi, desktop: DesktopApp, folder: string): Promise<void> {
  const plan: Plan = JSON.parse(readFileSync(join(folder, 'plan.json'), 'utf8'))
  // The monitor gives up after a minute. A virus scanner can make a first start take much of that.
  while (desktop.agent.status().agent === 'starting') await systemTimers.sleep(POLL_MS)
  for (const [name, check] of Object.entries(CHECKS)) {
    const outcome = await runCheck(check, { electron, desktop, plan }, folder)
    appendFileSync(join(folder, 'checks.jsonl'), `${JSON.stringify({ name, ...outcome })}\n`)
  }
  desktop.notifications.closeAll()
  electron.app.quit()
}

async function runCheck(
  check: Check,
  parts: Pick<CheckContext, 'electron' | 'desktop' | 'plan'>,
  folder: string,
): Promise<Omit<SelfTestCheck, 'name'>> {
  const deadline = systemClock.monotonic() + CHECK_TIMEOUT_MS
  let awaited = 'the system'
  const waitFor: CheckContext['waitFor'] = async (what, probe) => {
    awaited = what
    while (systemClock.monotonic() < deadline) {
      const value = await probe()
      if (value) return value
      await systemTimers.sleep(POLL_MS)
    }
    return timeOut()
  }
  const timeOut = (): Promise<never> => Promise.reject(new Error(`timed out waiting for ${awaited}`))
  const screenshot: CheckContext['screenshot'] = async ({ webContents }, name) => {
    const image = await waitFor('the window to be drawn', async () => {
      await systemTimers.sleep(PAINT_MS)
      const captured = await webContents.capturePage()
      // A blank image has at most the four bytes of one pixel.
      return new Set(captured.toBitmap()).size > 4 ? captured : undefined
    })
    writeFileSync(join(folder, `${name}.png`), image.toPNG())
  }
  try {
    const running = check({ ...parts, waitFor, screenshot })
    const observed = await Promise.race([running, systemTimers.sleep(CHECK_TIMEOUT_MS).then(timeOut)])
    return typeof observed === 'string'
      ? { status: 'passed', detail: observed }
      : { status: 'unchecked', detail: observed.unchecked }
  } catch (error) {
    return { status: 'failed', detail: String((error as Error).message ?? error).slice(0, MAX_DETAIL) }
  }
}

async function checkWindow({ desktop, waitFor, screenshot }: CheckContext): ReturnType<Check> {
  const { agent, window } = desktop
  const status = agent.status()
  if (status.agent !== 'answers')
    throw new Error(
      `the agent did not start: ${(status.agent === 'gone' && status.why) || 'it does not answer'}`,
    )
  // The test must not reach beyond this computer.
  await desktop.client.lookForUpdates('never')
  await window.open('now')
  const opened = await waitFor('the window', window.current)
  // A new agent's page shows this greeting once it has read the agent's state.
  const { hello } = desktop.messages().now
  const isShown = `window.askeeDesktop !== undefined && document.body.innerText.includes(${JSON.stringify(hello)})`
  await waitFor("the agent's page", () => opened.webContents.executeJavaScript(isShown))
  await screenshot(opened, 'window')
  return `the app started its agent, and drew its page in Electron ${process.versions.electron}`
}

async function checkTray({ desktop, plan, waitFor }: CheckContext): ReturnType<Check> {
  const { tray, window } = desktop
  if (plan.hasTray === false)
    throw new Error('this desktop has no tray. On GNOME, install the extension AppIndicator')
  if (process.platform !== 'linux') await waitFor('the icon to appear', tray.position)
  if (hasPanel()) await waitFor('the panel to list the icon', isIconRegistered)
  if (!tray.hasImage()) throw new Error("the icon's image is missing. Install Askee again")
  window.current()?.destroy()
  const { open } = desktop.messages().tray
  const item = await waitFor('the menu', () => tray.menu()?.items.find(({ label }) => label === open))
  item.click()
  await waitFor('the menu to open the window', () => window.isOpen() && !window.showsNotice())
  if (process.platform === 'linux' && plan.hasTray === null)
    return { unchecked: 'the menu works, but this desktop does not report whether it shows the icon' }
  return 'the system has a place for the icon, and an item of its menu opened the window'
}

async function checkScan({ electron, desktop, plan, waitFor }: CheckContext): ReturnType<Check> {
  const size = { width: 600, height: 600, useContentSize: true }
  const webPreferences = { sandbox: true, contextIsolation: true, spellcheck: false }
  const code = new electron.BrowserWindow({
    ...size,
    alwaysOnTop: true,
    autoHideMenuBar: true,
    webPreferences,
  })
  try {
    const page = `<title>Askee</title><body style="margin:0"><img src="${plan.picture}" style="display:block;width:100vmin">`
    await code.loadURL(`data:text/html,${encodeURIComponent(page)}`)
    const found = await waitFor('a readable code on the screen', async () => {
      const text = await desktop.bridge.scanScreen()
      return text === null ? undefined : { text }
    })
    if (found.text === false) return { unchecked: 'the system has not allowed Askee to record the screen' }
    // Another invitation is never opened, because that would contact its project.
    if (found.text !== plan.link) return { unchecked: 'another invitation is on the screen' }
    return 'read an invitation from a screenshot of the screen'
  } finally {
    code.destroy()
  }
}

async function checkConsent({ desktop, plan, waitFor, screenshot }: CheckContext): ReturnType<Check> {
  const { prompt, client } = desktop
  const isLive = async (): Promise<boolean> => (await client.consents()).some(({ live }) => live)
  desktop.perform({ type: 'prompt', screen: linkScreen(plan.link) })
  const opened = await waitFor("the tray's window", prompt.current)
  const button = `[...document.querySelectorAll('button:enabled:not([aria-disabled=true])')].find((one) => one.textContent.trim() === ${JSON.stringify(desktop.messages().prompt.agree)})`
  await waitFor('the terms', () => opened.webContents.executeJavaScript(`${button} !== undefined`))
  await screenshot(opened, 'consent')
  const hidden: string[] = await opened.webContents.executeJavaScript('askeeFindHiddenText()')
  if (await isLive()) throw new Error('the consent was granted before the click on Agree')
  await opened.webContents.executeJavaScript(`${button}.click()`)
  await waitFor('the consent', isLive)
  opened.destroy()
  if (hidden.length > 0) throw new Error(`the tray's window hides text: ${hidden.join('; ')}`)
  return "the tray's window showed the terms with no text cut off or covered, and Agree granted the consent"
}

async function checkNotification({ desktop, waitFor }: CheckContext): ReturnType<Check> {
  const { title, notice } = desktop.messages().selfTest
  const send = (): Promise<boolean> => desktop.notifications.send({ title, body: notice })
  // macOS refuses notifications while it asks the user for the permission.
  if (await (process.platform === 'darwin' ? waitFor('the permission to notify', send) : send()))
    return 'the system reported it as shown'
  throw new Error("the system did not show it. Allow Askee's notifications in the system's settings")
}

/** Adds and removes an entry with a name of its own, so that the user's choice is not touched. */
async function checkLogin({ electron: { app }, plan }: CheckContext): ReturnType<Check> {
  if (!app.isPackaged) return { unchecked: 'a checkout cannot start at login' }
  if (isTemporaryLocation(process.execPath)) throw new Error('move Askee to the Applications folder')
  const name = 'askee-self-test'
  process.env.XDG_CONFIG_HOME = plan.configHome
  const folder = dirname(locateLoginFile(name) ?? '.')
  const newFolders = [folder, dirname(folder)].filter((one) => !existsSync(one))
  // Windows names the entry after this id.
  if (process.platform === 'win32') app.setAppUserModelId(`${APP_ID}.self-test`)
  const item = createLoginItem(app, [process.execPath], process.platform, name)
  try {
    item.set(true)
    if (!item.isSet()) throw new Error('the system did not store the entry')
  } finally {
    item.set(false)
    for (const one of newFolders.filter(existsSync)) rmdirSync(one)
  }
  if (item.isSet()) throw new Error('the system did not remove the entry')
  return 'an entry was added, read back and removed. A log-in was not tried'
}
