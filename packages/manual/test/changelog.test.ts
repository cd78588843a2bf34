import { expect, it } from 'vitest'
import { listUpgradeSteps } from '../src/index.ts'

const CHANGELOG = `# Changelog
## Unreleased
### Before you upgrade
- Wait.
## 1.1.0 (2030-02-01)
It is faster.
### Before you upgrade
On servers:

- **Stop \`askee\`,** as [the guide](docs/install.md)
  says.
- Start it.
### Security
- A fault.
## 1.0.0 (2030-01-01)
No steps.
`

it('UPD-1 lists the upgrade steps of each numbered release as plain text', () => {
  expect(listUpgradeSteps(CHANGELOG)).toEqual([
    { version: '1.1.0', text: 'On servers:\n- Stop askee, as the guide says.\n- Start it.' },
  ])
})
