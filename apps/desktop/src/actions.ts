import type { ControlClient } from '@askee/client'
import type { DesktopBridge } from '@askee/dashboard/desktop'
import { WORK_NOW } from '@askee/dashboard/work-now'
import type { AgentMonitor } from './agent/monitor.ts'
import type { TrayAction } from './tray/items.ts'
import type { AgentWindow } from './window.ts'

export interface ActionComponents {
  readonly client: ControlClient
  readonly agent: AgentMonitor
  readonly window: AgentWindow
  readonly prompt: AgentWindow
  readonly bridge: DesktopBridge
  /** Closes the app, but not the agent. */
  exit(): void
}

/** The prompt's screen that opens an invitation link. */
export function linkScreen(link: string): string {
  return `link/${encodeURIComponent(link)}`
}

/** Performs an action of the tray's menu or of a notification. */
export async function performAction(components: ActionComponents, act: TrayAction): Promise<unknown> {
  const { client, agent, window, prompt, bridge, exit } = components
  const ask = (screen: string): Promise<void> => prompt.open(`prompt/${screen}`)
  switch (act.type) {
    case 'pause':
      return client.pause(act.request)
    case 'resume':
      return client.resumeWork()
    case 'run-anyway':
      return client.runAnyway(WORK_NOW)
    case 'finish':
      return client.finish()
    case 'answer':
      return client.answerAlarm(act.alarm, { answer: act.answer })
    case 'rules':
      return client.setRules(act.change)
    case 'revoke':
      return client.revoke(act.consent, 'ended from the tray')
    case 'decline':
      return client.refuseConsent(act.consent, 'declined from the tray')
    case 'dismiss':
      return client.dismissExpiry(act.consent)
    case 'continue': {
      const { live, id } = await client.continueConsent(act.consent)
      // Otherwise the terms have changed, and the user must read them.
      return live || ask(id)
    }
    case 'scan': {
      const link = await bridge.scanScreen()
      if (link === false) return ask('no-screen')
      return ask(link === null ? 'no-code' : linkScreen(link))
    }
    case 'open':
      return window.open(act.screen)
    case 'prompt':
      return ask(act.screen)
    case 'settings':
      return bridge.setSettings(act.change)
    case 'start':
      return agent.start()
    case 'repair':
      return agent.repair()
    case 'quit':
      await agent.stop()
      return exit()
    case 'hide':
      return exit()
  }
}
