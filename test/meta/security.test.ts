import { existsSync, readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { listRequirementTests } from '../../scripts/test-names.ts'

const page = readFileSync('docs/security/threat-model.md', 'utf8')

/** The body rows of the STRIDE tables, as cells: threat, mitigation, remaining risk, code, tests. */
const threats = page
  .slice(page.indexOf('## Threats, by STRIDE'))
  .split('\n')
  .filter((line) => line.startsWith('| ') && !/^\| (Threat|---) /.test(line))
  .map((line) => line.split('|').slice(1, -1))

describe('docs/security/threat-model.md', () => {
  it('names an existing package for every threat', () => {
    const exists = (name: string) => ['packages', 'apps', '.'].some((root) => existsSync(`${root}/${name}`))
    const broken = threats.filter(([, , , code = '']) => !(code.match(/[\w-]+/g)?.every(exists) ?? false))
    expect(threats).not.toEqual([])
    expect(broken).toEqual([])
  })

  it('names a requirement with tests for every threat', () => {
    const tested = new Set(listRequirementTests().map(({ requirement }) => requirement))
    const broken = threats.filter(
      ([, , , , tests = '']) => !tests.split(',').every((requirement) => tested.has(requirement.trim())),
    )
    expect(broken).toEqual([])
  })
})
