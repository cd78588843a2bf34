import { Message, sessionBus, Variant } from '@jellybrick/dbus-next'
import { onTestFinished } from 'vitest'

/**
 * Starts a fake systemd user manager on the session bus. Returns the list of environment variables that the manager reports, so
 * that a test can change the list.
 */
export async function startFakeSystemd(): Promise<{ exported: string[] }> {
  const bus = sessionBus()
  onTestFinished(() => bus.disconnect())
  const exported = ['LANG=C']
  bus.addMethodHandler((call: Message) => {
    if (call.member !== 'Get' || call.body.join() !== 'org.freedesktop.systemd1.Manager,Environment')
      return false
    bus.send(Message.newMethodReturn(call, 'v', [new Variant('as', exported)]))
    return true
  })
  await bus.requestName('org.freedesktop.systemd1', 0)
  return { exported }
}
