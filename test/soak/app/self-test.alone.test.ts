import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { SelfTestReport } from '../../../apps/dashboard/src/prompt/desktop.ts'
import { desktopTestSkipReason } from '../../fixtures/desktop/electron.ts'
import { DesktopTestMachine } from '../../fixtures/desktop/machine.ts'
import { installDebianPackages } from '../../fixtures/desktop/packages.ts'
import { AppPageDriver } from '../../fixtures/desktop/page.ts'
import { waitForCondition } from '../../fixtures/mesh.ts'

const PORT = 20_000 + (process.pid % 10_000)
const HOME = '/home/volunteer'
/** Chromium 83's system call filter does not know today's glibc. Its other sandbox layers stay on. */
const SWITCHES = '--disable-seccomp-filter-sandbox --disable-gpu'
const SELF_TEST = `askee self-test --json -- ${SWITCHES}`
const LIBRARY = '/usr/lib/askee/node_modules/askee/lib'
const APP = '/usr/lib/askee-desktop/resources/app'

/** Replaces code that must occur exactly once in the installed files. */
const EDIT_SCRIPT = `const fs = require('fs'), [, , code, broken] = process.argv
const files = fs.globSync(['${LIBRARY}/program/*.mjs', '${APP}/main.js']).filter((file) => fs.readFileSync(file, 'utf8').includes(code))
if (files.length !== 1) throw new Error(files.length + ' files contain ' + code)
fs.writeFileSync(files[0], fs.readFileSync(files[0], 'utf8').replace(code, broken))`

interface Damage {
  /** A command for root. */
  readonly run?: string
  /** A command in the user's session. */
  readonly session?: string
  readonly edits?: readonly (readonly [code: string, broken: string])[]
}

/** Parts that are broken together, by the line that must fail. No other line may fail. */
const DAMAGES: readonly Readonly<Record<string, Damage>>[] = [
  {
    tray: { run: `rm -r ${APP}/pictures` },
    consent: { run: `echo '.origin { white-space: nowrap }' >> $(find ${LIBRARY} -name style.css)` },
    notification: {
      session: 'kill $notifier; wait $notifier',
      run: 'rm /usr/share/dbus-1/services/*[dD]unst*',
    },
    'start-at-login': { run: `install -d -o root ${HOME}/.config` },
    quit: { edits: [['agent.stop().catch(stopAgain)', 'Promise.resolve()']] },
    'idle-sensor': { edits: [['client.require(`screen-saver`', 'client.require(`missing`']] },
    'load-sensors': { edits: [['readKernelFile(`/proc/stat`)', 'readKernelFile(`/proc/missing`)']] },
    sandbox: { edits: [['imports=admitImports(module)', 'imports=[]']] },
    revoking: {
      edits: [
        ['execution.kill(String(signal.reason))', 'Promise.resolve()'],
        ['await worker.untilStopped(tokens);', ''],
      ],
    },
  },
  {
    window: { run: `rm ${APP}/preload.js` },
    'qr-code': { edits: [['data: thumbnail.toBitmap()', 'data: thumbnail.toBitmap().fill(0)']] },
    consent: { edits: [['prompt.open(`prompt/', 'prompt.open(`missing/']] },
    containment: { run: `rm -r ${LIBRARY}/native` },
    freezing: {
      edits: [
        ['shouldFreeze?execution.freeze():', ''],
        ['if(watcher?.connected)', 'if(watcher?.connected&&command.type!==`hold`)'],
      ],
    },
  },
]

const missing = desktopTestSkipReason()

describe.skipIf(missing !== undefined)(
  `the self-test of the installed app${missing ? `: ${missing}` : ''}`,
  () => {
    let machine: DesktopTestMachine
    const shell = (script: string): string => machine.run('bash', '-ec', script)
    /** The command line that runs a script as an ordinary user, whose session has a notification server. */
    const asUser = (script: string): string[] => [
      ...[
        'runuser',
        '-u',
        'volunteer',
        '--',
        'env',
        '--unset=ASKEE_UNATTENDED',
        'PATH=/usr/bin',
        'dbus-run-session',
        '--',
        'bash',
        '-c',
      ],
      `cd; dunst 2>/dev/null & notifier=$!; ${script}; kill $notifier 2>/dev/null; true`,
    ]
    const listOwnFiles = (): string => shell(`find ${HOME} /tmp /dev/shm -xdev -user volunteer ! -type s`)
    const namesWith = ({ checks }: SelfTestReport, wanted: string): string[] =>
      checks.filter(({ status }) => status === wanted).map(({ name }) => name)

    beforeAll(async () => {
      machine = new DesktopTestMachine()
      await installDebianPackages(machine)
      shell(`useradd volunteer; install -d -o volunteer ${HOME}`)
      writeFileSync(join(machine.shared, 'edit.cjs'), EDIT_SCRIPT)
    }, 900_000)
    afterAll(() => machine?.stop())

    it('DSK-6 passes for an ordinary user, and leaves only a report without personal data', () => {
      const report: SelfTestReport = JSON.parse(machine.run(...asUser(SELF_TEST)))
      expect(report.checks.filter(({ status }) => status !== 'passed')).toEqual([])
      expect(report.checks).toHaveLength(14)
      expect(listOwnFiles()).toBe(`${HOME}\n${report.file}\n`)
      expect(machine.findProcesses('askee-desktop --|/usr/lib/askee/')).toEqual([])
      const page = shell(`sed 's/base64,[^"]*//' ${report.file}`)
      expect(page.match(/<img /g)).toHaveLength(2)
      expect(page).not.toContain(HOME)
    })

    it('DSK-6 leaves nothing behind after two Ctrl-C and a closed terminal', () => {
      const interrupt = `askee self-test -- ${SWITCHES} > >(read -r; for signal in INT INT HUP; do pkill -$signal -P $$ -f '^/usr/lib/askee/.*self-test'; sleep 0.1; done; cat >/dev/null)`
      machine.run(...asUser(`rm -f *.html; ${interrupt}`))
      expect(listOwnFiles()).toBe(`${HOME}\n`)
      expect(machine.findProcesses('askee-desktop --|/usr/lib/askee/')).toEqual([])
    })

    it('DSK-6 runs from Diagnostics, beside the user’s own app', async () => {
      const options = 'ASKEE_AGENT_OPTIONS=\'["--network","local","--no-mdns"]\''
      machine.start(...asUser(`${options} askee-desktop ${SWITCHES} --remote-debugging-port=${PORT}`))
      const page = new AppPageDriver(PORT)
      await waitForCondition('the window', async () => (await page.text()).includes('Nobody may use'))
      await page.evaluate("location.assign('#diagnostics')")
      await waitForCondition('the button', () => page.press('Test this computer'))
      await waitForCondition(
        'the report',
        async () => (await page.text()).includes('askee-self-test.html'),
        180,
      )
      machine.screenshot('self-test')
      expect((await page.text()).match(/^passed$/gm), await page.text()).toHaveLength(14)
      machine.run(...asUser('askee-desktop --quit'))
      await waitForCondition(
        'the end of the app and its agent',
        async () => machine.findProcesses('/usr/lib/askee[-/]').length === 0,
      )
    })

    it.for(DAMAGES.map((damage) => [Object.keys(damage), Object.values(damage)] as const))(
      'DSK-6 fails exactly the lines %s if those parts are broken',
      ([names, damages]) => {
        shell(`dpkg --install ${machine.shared}/*.deb >&2; rm -rf ${HOME}/.config`)
        for (const { run = '', edits = [] } of damages) {
          shell(run)
          for (const edit of edits) machine.run(process.execPath, join(machine.shared, 'edit.cjs'), ...edit)
        }
        const script = [...damages.flatMap(({ session }) => session ?? []), SELF_TEST].join('; ')
        const report: SelfTestReport = JSON.parse(machine.run(...asUser(script)))
        expect(namesWith(report, 'failed'), JSON.stringify(report.checks, null, 1)).toEqual(names)
      },
    )
  },
)
