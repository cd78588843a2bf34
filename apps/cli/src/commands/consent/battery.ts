import type { ControlClient } from '@askee/client'
import { makeCommandsPasteable } from '../../terminal/hints.ts'

/** The note on a laptop's terms about work on battery. There is none without a battery, or if the agent cannot report one. */
export async function describeBatteryRule(
  client: Pick<ControlClient, 'hardware' | 'rules'>,
): Promise<string[]> {
  const hardware = await client.hardware().catch(() => undefined)
  if (!hardware?.hasBattery) return []
  const { pluggedInOnly, rules } = await client.rules()
  if (pluggedInOnly) return ['This computer works only when it is plugged in.']
  const limit = rules.battery ? `, down to ${rules.battery} %` : ''
  const help = makeCommandsPasteable('askee help rules')
  return [`This computer also works on battery${limit}. The rule "battery: 100 %" turns that off: ${help}`]
}
