import { formatRecoverySheet } from '@askee/client'
import { systemRandom } from '@askee/core'
import { buildFullLink, buildRecoveryCode, parseRecoveryCode } from '@askee/discovery'
import { createIdentity } from '@askee/keys'
import { expect, it } from 'vitest'
import { formatSheetFile } from '../src/commands/recovery/sheet.ts'

const node = createIdentity(systemRandom).id
const seed = new Uint8Array(32).fill(7)
const addresses = [`/ip4/192.168.1.2/tcp/4001/p2p/${node}`]
const code = buildRecoveryCode(seed, [addresses])

it('PER-8 the sheet names its computer, its projects and the machine that it depends on, and restores', () => {
  const sheet = formatSheetFile({
    code,
    computer: { node, name: 'Attic PC' },
    names: { a: 'Reef Atlas' },
    dependsOn: { node, host: 'fd00::1' },
    now: new Date(2026, 0, 5, 12).getTime(),
  })
  for (const fact of [`Attic PC (${node.slice(-8)})`, '2026-01-05', '"Reef Atlas"', 'at fd00::1 is on'])
    expect(sheet).toContain(fact)
  expect(parseRecoveryCode(sheet)).toEqual({ seed, addresses })
})

it('PER-8 a sheet with its instructions after the code restores', () => {
  const sheet = [
    'Recovery code',
    code,
    'Keep this code secret, and away from this computer: anyone who has it',
  ]
  expect(parseRecoveryCode(sheet.join('\r\n\r\n'))).toEqual({ seed, addresses })
})

const other = buildRecoveryCode(new Uint8Array(32).fill(9), [])
it.each([
  ['another code', other],
  ['another code with wide colons', other.replaceAll(':', '：')],
  ['another code with encoded colons', other.replaceAll(':', '&#58;')],
  ['a link', buildFullLink(`a.b.${'c'.repeat(86)}`, [`/ip4/192.168.1.3/tcp/4001/p2p/${node}`])],
])('PER-8 a project whose name is %s does not change what the sheet restores', (_, name) => {
  const sheet = formatRecoverySheet({
    title: '恢复单',
    subtitle: '',
    projects: { heading: '项目', items: [name] },
    sections: [],
    code,
  })
  expect(parseRecoveryCode(sheet)).toEqual({ seed, addresses })
})
