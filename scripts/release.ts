/**
 * The maintainers' release tool: manages signing keys and the repository that `askee update` reads (docs/operators/updates.md).
 * `npm run release -- keys|passphrase|root|outdated|publish|sign …`
 */
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { readSecretFile, unlockWithPassphraseFile } from '@askee/agent'
import { errorText, systemClock, systemRandom } from '@askee/core'
import { listUpgradeSteps } from '@askee/manual'
import {
  changeKeysPassphrase,
  generateReleaseKeyFiles,
  listReleaseExpiries,
  proposeRelease,
  proposeRoot,
  signAndPublish,
  unlockReleaseKeys,
} from '@askee/updates/maintain'
import { checkPinnedDependencies } from './outdated.ts'

const CHANGELOG = new URL('../CHANGELOG.md', import.meta.url)
const USAGE = `npm run release -- keys FOLDER --passphrase-file FILE
npm run release -- passphrase FOLDER --passphrase-file FILE --new-passphrase-file FILE
npm run release -- root REPOSITORY --keys FOLDER [--keys FOLDER-OF-BEFORE] --passphrase-file FILE [--place ADDRESS]
npm run release -- outdated
npm run release -- publish REPOSITORY PACKAGE… --notes TEXT --keys FOLDER --passphrase-file FILE
npm run release -- sign REPOSITORY --keys FOLDER --passphrase-file FILE
`

try {
  await main()
} catch (error) {
  process.stderr.write(`${errorText(error)}\n`)
  process.exitCode = 1
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      keys: { type: 'string', multiple: true, default: [] },
      notes: { type: 'string', default: '' },
      place: { type: 'string' },
      'passphrase-file': { type: 'string' },
      'new-passphrase-file': { type: 'string' },
    },
  })
  const [command, folder, ...files] = positionals
  if (command === 'outdated') {
    const { text, isCurrent } = await checkPinnedDependencies()
    process.stdout.write(text)
    process.exitCode = isCurrent ? 0 : 1
    return
  }
  const passphraseFile = values['passphrase-file']
  if (folder === undefined || passphraseFile === undefined) return usage()
  const next = values['new-passphrase-file']
  if (command === 'passphrase' && next !== undefined) {
    const passphrase = await readSecretFile(next)
    const change = (current: string) => changeKeysPassphrase(folder, current, passphrase, systemRandom)
    process.stdout.write(`${(await unlockWithPassphraseFile(passphraseFile, change, () => {})).join('\n')}\n`)
    return
  }
  if (command === 'keys') {
    const paths = await generateReleaseKeyFiles(folder, await readSecretFile(passphraseFile), systemRandom)
    process.stdout.write(
      `${paths.join('\n')}\nGive the root and targets keys to different people. Two of three have to sign.\n`,
    )
    return
  }
  const open = (path: string) =>
    unlockWithPassphraseFile(
      passphraseFile,
      (passphrase) => unlockReleaseKeys(path, passphrase, systemRandom),
      (warning) => process.stderr.write(`warning: ${warning} Change it: npm run release -- passphrase\n`),
    )
  const rings = await Promise.all(values.keys.map(open))
  const [first] = rings
  if (first === undefined) return usage()
  const workshop = { folder, keys: rings.flatMap(({ keys }) => keys), now: systemClock.now() }
  if (command === 'root') proposeRoot(workshop, first.publicKeys, values.place)
  else if (command === 'publish')
    proposeRelease(workshop, files, values.notes, listUpgradeSteps(readFileSync(CHANGELOG, 'utf8')))
  else if (command !== 'sign') return usage()
  const waiting = signAndPublish(workshop)
  for (const text of listReleaseExpiries(workshop)) process.stderr.write(`warning: ${text}\n`)
  process.stdout.write(
    waiting.length === 0
      ? `${folder} is signed and up to date\n`
      : `${folder} waits for signatures of: ${waiting.join(', ')}. Whoever has such keys runs: npm run release -- sign\n`,
  )
}

function usage(): void {
  process.stderr.write(USAGE)
  process.exitCode = 2
}
