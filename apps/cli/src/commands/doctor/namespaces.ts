import { readFileSync } from 'node:fs'
import { shellQuote } from '@askee/core'

/** Returns the value of a kernel setting; null if this kernel does not have it. */
export type KernelSettingReader = (name: string) => string | null

const readSetting: KernelSettingReader = (name) => {
  try {
    return readFileSync(`/proc/sys/${name.replaceAll('.', '/')}`, 'latin1').trim()
  } catch {
    return null
  }
}

/**
 * Returns instructions for allowing the warden to create user namespaces, based on which setting forbids them.
 * @param warden the real path of the warden's executable
 */
export function userNamespaceRemedy(warden: string, read: KernelSettingReader = readSetting): string {
  const off = [
    ['user.max_user_namespaces', 10_000],
    ['kernel.unprivileged_userns_clone', 1],
  ].find(([name]) => read(String(name)) === '0')
  if (off !== undefined) {
    const setting = off.join('=')
    return `user namespaces are turned off. Turn them on, then restart the agent:\n    echo ${setting} | sudo tee /etc/sysctl.d/99-askee.conf && sudo sysctl --system`
  }
  if (read('kernel.apparmor_restrict_unprivileged_userns') === '1') {
    const profile = `abi <abi/4.0>, profile askee-local "${warden}" flags=(unconfined) { userns, }`
    return `AppArmor restricts user namespaces. Install Askee's .deb, or allow them for this warden, then restart the agent:\n    echo ${shellQuote(profile)} | sudo tee /etc/apparmor.d/askee-local && sudo apparmor_parser -r /etc/apparmor.d/askee-local`
  }
  return "user namespaces are forbidden here, probably by a container or by a service's RestrictNamespaces=. Allow them there, or run the agent outside of it"
}
