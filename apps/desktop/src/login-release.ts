import type { ControlClient } from '@askee/client'
import type { AgentStatus } from './agent/status.ts'
import type { LoginItem } from './login-item.ts'
import type { SettingsStore } from './settings.ts'

/**
 * Returns a status listener that turns off starting at login when the last consent ends and cannot be continued. The next
 * consent screen proposes it again. A researcher's node and an open inbox must stay reachable, so they keep it.
 */
export function createLoginItemRelease(
  client: Pick<ControlClient, 'campaigns' | 'inbox' | 'invitations'>,
  atLogin: LoginItem | null,
  settings: Pick<SettingsStore, 'set'>,
): (status: AgentStatus) => Promise<void> {
  let isHelping = false
  return async (status) => {
    if (status.agent !== 'answers') return
    const wasHelping = isHelping
    isHelping =
      status.expiring.length > 0 || status.consents.some(({ live, phase }) => live || phase === 'suspended')
    if (!wasHelping || isHelping || atLogin?.isSet() !== true) return
    const [inbox, ...own] = await Promise.all([
      client.inbox(),
      client.invitations('terms'),
      client.campaigns(),
    ])
    if (isHelping || inbox.isOpen || own.some(({ length }) => length > 0)) return
    atLogin.set(false)
    settings.set({ isLoginAnswered: false })
  }
}
