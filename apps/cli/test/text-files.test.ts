import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseDomainName } from '@askee/discovery'
import { renderQrPng } from '@askee/discovery/pictures'
import { normalizePageUrl } from '@askee/projects/page-address'
import { Command } from 'commander'
import { expect, it } from 'vitest'
import { readTextArgument } from '../src/commands/files.ts'
import { toPolicyLink } from '../src/commands/fleet/policy-invitations.ts'
import { addJobFilters } from '../src/commands/jobs/job-selection.ts'
import { resolveRecipient } from '../src/commands/project/invite-send.ts'
import { resolveInvitation } from '../src/commands/volunteer/join.ts'

it('CLI-1 reads a certificate that PowerShell saved', async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-text-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'root.pem'), '\ufeff-----BEGIN CERTIFICATE-----\r\n', 'utf16le')
  expect(await readTextArgument(join(folder, 'root.pem'))).toBe('-----BEGIN CERTIFICATE-----\r\n')
})

it('CLI-1 takes domains and pages as a browser shows them', async () => {
  expect(['https://Example.org/', 'example.org/'].map(parseDomainName)).toEqual([
    'example.org',
    'example.org',
  ])
  expect(() => parseDomainName('https://example.org/lab')).toThrow('not an internet domain name')
  expect(normalizePageUrl('bücher.example/help')).toBe('https://xn--bcher-kva.example/help/')
  expect(await resolveInvitation('lab.example/help/')).toBe('https://lab.example/help/#askee')
  await expect(resolveInvitation('my.pictures/code.png')).rejects.toThrow('is not a file')
})

it('DIS-4 does not treat the web address in a picture as a domain', async ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-text-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const picture = join(folder, 'menu.png')
  writeFileSync(picture, renderQrPng('https://menu.invalid/'))
  await expect(resolveRecipient(picture)).rejects.toThrow('contains a web address')
  await expect(toPolicyLink(picture, [], {})).rejects.toMatchObject({
    code: expect.stringMatching(/^invitation\//),
  })
})

it('OPS-4 refuses to delete by a time that may mean minutes or months', () => {
  const parse = (name: string, ...args: string[]) =>
    addJobFilters(new Command(name))
      .exitOverride()
      .configureOutput({ writeErr: () => {} })
      .parse(args, { from: 'user' })
  for (const filter of ['--older-than', '--since']) {
    for (const age of ['6m', '12M', '1.5 m', '1d6m'])
      expect(() => parse('delete', filter, age)).toThrow('months')
    for (const age of ['6min', '1h30m', '5m30s', '90d'])
      expect(() => parse('delete', filter, age)).not.toThrow()
  }
  expect(() => parse('list', '--since', '30m')).not.toThrow()
})
