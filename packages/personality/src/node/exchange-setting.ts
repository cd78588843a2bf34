import { type FragmentExchangeSettingRequest, fragmentExchangeSchema } from '@askee/client'
import type { ConsentRegistry } from '@askee/consent'
import { type NodeContext, openStateFile } from '@askee/data-directory'
import type { z } from 'zod'

type Setting = FragmentExchangeSettingRequest['setting']

const stateSchema = fragmentExchangeSchema.extend({ forDisk: fragmentExchangeSchema.shape.setting })

/** The user's setting for the exchange of fragments. */
export interface ExchangeSetting {
  get(): Setting
  /** The setting for fragments on disk. It is stricter if the user has allowed only those in memory. */
  forDisk(): Setting
  /** Whether the setting and the consents allow an exchange now. */
  isActive(): boolean
  /** @throws AskeeError `agent/not-written`; the setting is in effect nevertheless */
  set(next: Setting): void
}

export function openExchangeSetting(context: NodeContext, consents: ConsentRegistry): ExchangeSetting {
  const file = openStateFile(context, 'fragments', stateSchema)
  const stored = file.read() ?? { setting: 'with-consent', forDisk: 'with-consent' }
  // If the file is damaged, store no fragments until the user allows it again.
  let state: z.output<typeof stateSchema> = stored === 'damaged' ? { setting: 'off', forDisk: 'off' } : stored
  return {
    get: () => state.setting,
    forDisk: () => state.forDisk,
    isActive: () =>
      state.setting === 'on' ||
      (state.setting === 'with-consent' && consents.list().some(({ live }) => live)),
    set(setting) {
      state = { setting, forDisk: setting }
      file.write(state)
    },
  }
}
