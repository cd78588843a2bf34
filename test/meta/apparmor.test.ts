import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { matchesGlob } from 'node:path'
import { describe, expect, it } from 'vitest'
import { APPARMOR_PARSER_PATH, APPARMOR_PROFILE_PATH } from '../platform/cgroup/apparmor.ts'

const isMissing = !existsSync(APPARMOR_PARSER_PATH)
if (isMissing)
  console.warn(`AppArmor profile: not checked here: no ${APPARMOR_PARSER_PATH} (Debian package apparmor)`)

function parse(...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(APPARMOR_PARSER_PATH, [...args, APPARMOR_PROFILE_PATH], {
    encoding: 'utf8',
  })
  if (status !== 0) throw new Error(stderr)
  return stdout
}

describe('the AppArmor profile', () => {
  it.skipIf(isMissing)('SBX-1 is accepted by apparmor_parser in a dry run', () => {
    expect(() => parse('--skip-kernel-load', '--skip-cache', '--warn=all')).not.toThrow()
    expect(parse('--names').trim().split('\n').sort()).toEqual(['askee-runner', 'askee-v8', 'askee-warden'])
  })

  it('SBX-1 grants no network access, no override of file permissions, and no file outside the runner’s root', () => {
    const rules = readFileSync(APPARMOR_PROFILE_PATH, 'utf8').replaceAll(/^\s*#.*$/gm, '')
    expect(rules).not.toMatch(/\b(network|unix|dbus|change_profile)\b|\bcapability\s*,|dac_|net_|sys_module/)
    expect(rules).not.toMatch(/\b(complain|unconfined_restrictions)\b|\s[rwm]*[uU]x\b/)
    expect(kindsOf('askee-runner', rules)).toEqual(new Set(['/', '/dev/null', 'ptrace', 'signal']))
    const files = ['/', '/dev/null', '/runner/*.cjs', '/runner/seal.node']
    expect(kindsOf('askee-v8', rules)).toEqual(new Set([...files, 'ptrace', 'signal']))
  })
})

it("SBX-2 the .deb's profile grants user namespaces to the installed warden, and to no path that a user can write", () => {
  const profile = readFileSync('installers/linux/deb/askee-userns.apparmor', 'utf8')
  const [, glob = ''] = /^profile \S+ (\S+) flags=\(unconfined\) \{\s+userns,\s+\}/m.exec(profile) ?? []
  const warden = 'node_modules/askee/lib/native/linux-x64/askee-warden'
  const folders = ['/usr/lib/askee', '/usr/lib', '/usr/local/lib', '/home/ada', '/tmp']
  expect(folders.filter((folder) => matchesGlob(`${folder}/${warden}`, glob))).toEqual(folders.slice(0, 3))
})

/** Returns the first word of each rule in a profile. A path is cut off at its first `{`. */
function kindsOf(profile: string, rules: string): ReadonlySet<string> {
  const body = new RegExp(`^profile ${profile}[^{]*\\{([^]*?)\\n\\}`, 'm').exec(rules)?.[1] ?? ''
  const kinds = body.split('\n').map((line) => line.trim().split(/[ ({]/)[0] ?? '')
  return new Set(kinds.filter((kind) => kind !== ''))
}
