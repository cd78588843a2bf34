import { systemRandom } from '@askee/core'
import { afterEach, expect, it, vi } from 'vitest'
import { openKeychainDeviceKey } from '../src/device-key/keychain.ts'

vi.mock('@napi-rs/keyring', () => Promise.reject(new Error('Cannot find native binding.')))
afterEach(() => vi.unstubAllGlobals())

it.each([
  ['win32', 'Visual C++ Redistributable'],
  ['linux', 'optional packages'],
])('KEY-2 says what to install if the keychain’s library does not load on %s', async (platform, remedy) => {
  vi.stubGlobal('process', { ...process, platform })
  await expect(
    openKeychainDeviceKey({ service: 's', account: 'a', random: systemRandom }),
  ).rejects.toMatchObject({
    code: 'keys/no-keychain',
    message: expect.stringContaining(remedy),
  })
})
