import { describe, expect, it } from 'vitest'
import { missingLayerRemedy, userNamespaceRemedy } from '../src/commands/doctor/remedies.ts'

describe('the advice of askee doctor', () => {
  // Windows never shows this advice, and would quote it for another shell.
  it.skipIf(process.platform === 'win32').each([
    [{ 'kernel.apparmor_restrict_unprivileged_userns': '1' }, 'profile askee-local "/opt/my askee/warden"'],
    [{ 'kernel.unprivileged_userns_clone': '0' }, 'kernel.unprivileged_userns_clone=1'],
    [{ 'user.max_user_namespaces': '0' }, 'user.max_user_namespaces=10000'],
    [{ 'user.max_user_namespaces': '60000' }, 'container'],
  ])(
    'SBX-3 names the setting that forbids user namespaces, given %o',
    (settings: Record<string, string>, expected) => {
      expect(userNamespaceRemedy('/opt/my askee/warden', (name) => settings[name] ?? null)).toContain(
        expected,
      )
    },
  )

  it('SBX-3 suggests installing Rust only if the warden is missing', () => {
    const remedy = (warden: string | null) => missingLayerRemedy('kernel isolation', { warden, missing: [] })
    expect(remedy(null)).toContain('Rust')
    expect(remedy('/opt/warden')).not.toContain('Rust')
  })
})
