/** The workflows cannot run here, so these tests compare them with the files that set each tool's version. */
import { globSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { collectNativePrograms } from '../../scripts/installer/native.ts'

const read = (file: string): string => readFileSync(file, 'utf8')
const findAll = (text: string, pattern: RegExp): string[] => [
  ...new Set(Array.from(text.matchAll(pattern), ([, found = '']) => found)),
]
const workflows = globSync('.github/workflows/*.yml').map(read).join('\n')

afterEach(() => vi.unstubAllEnvs())

it.for([
  ['Node', 'package.json', /"node": ">=(\d+)"/g, /\bnode(?:-version)?: '?(\d+)/g],
  ['Rust', 'native-sandbox/Cargo.toml', /^rust-version = "(.+)"/gm, /\brust:(\d+\.\d+)/g],
  [
    'Python',
    'packages/python/pyproject.toml',
    /^requires-python = ">=(.+)"/gm,
    /\bpython(?:=|-version: '?)([\d.]+)/g,
  ],
  ['Go', 'CONTRIBUTING.md', /\bGo (\d+\.\d+)/g, /\bgo-version: '?([\w.]+)/g],
  ['Java', 'CONTRIBUTING.md', /\bJava (\d+)/g, /\bjava-version: '?([\w.]+)/g],
] as const)('OPS-7 the workflows use the %s of %s', ([, home, inHome, inWorkflows]) => {
  const required = findAll(read(home), inHome)
  expect(required).toHaveLength(1)
  expect(findAll(workflows, inWorkflows)).toEqual(required)
})

it('OPS-7 the workflows use one version of each action, and one Rust image', () => {
  const names = findAll(workflows, /(\brust:[\w.-]+|[\w-]+\/[\w-]+@\w+)/g).map((one) => one.split(/[@:]/)[0])
  expect(names).toContain('rust')
  expect(names).toEqual([...new Set(names)])
})

it('OPS-7 the workflows build each installer as a release', () => {
  const options = findAll(workflows, /(?:run installer --|with-keys\.ts) (.*)/g)
  expect(options).toEqual(['linux --release', 'windows --release', 'macos --release'])
})

it.for([
  ['linux', ['askee-warden', 'askee-runner', 'libaskee_seal.so']],
  ['win32', ['askee-warden.exe', 'askee-runner.exe']],
  ['darwin', ['askee-warden', 'askee-runner']],
] as const)('OPS-7 a release for %s fails until it has every native program', ([platform, names]) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'askee-native-'))
  vi.stubEnv('ASKEE_NATIVE_DIR', folder.path)
  const collect = () => collectNativePrograms({ platform, arch: 'x64' }, true)
  for (const name of names) {
    expect(collect).toThrow(`a release needs ${name}`)
    writeFileSync(join(folder.path, name), '')
  }
  expect([...collect().keys()]).toEqual(names)
})
