import { execFile, spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { shellQuote } from '@askee/core'
import { describe, expect, it, onTestFinished } from 'vitest'
import { suggestCompletions } from '../src/commands/completion/index.ts'
import { COMPLETION_SCRIPTS } from '../src/commands/completion/scripts.ts'
import { createProgram } from '../src/program.ts'

const MAIN = fileURLToPath(new URL('../bin/askee.js', import.meta.url))

/** Returns the completions for the last word of a line. If there are none, returns what the shell should complete instead. */
function complete(line: string): string | string[] {
  const words = line.split(' ')
  const { fallback, candidates } = suggestCompletions(createProgram(), words.slice(0, -1), words.at(-1) ?? '')
  return candidates.length === 0 ? fallback : candidates.map(({ value }) => value)
}

describe('completion', () => {
  it.each([
    ['inv', ['invite']],
    ['keys root cr', ['create']],
    ['help invite c', ['create']],
    ['help researchers/tu', ['researchers/tutorial']],
    ['invite create --pur', ['--purpose']],
    ['invite create --purpose list --pn', ['--png']],
    ['agent --network ', ['local', 'public']],
    ['agent --network = l', ['local']],
    ['agent --network=l', ['--network=local']],
    ['agent --lifel', 'nothing'],
    ['agent --slots ', 'nothing'],
    ['status --data ', 'directories'],
    ['join ', 'files'],
    ['run p.wasm --each a.txt ', 'files'],
    ['run p.wasm --each a.txt --output-d', ['--output-dir']],
    ['run p.wasm -- --', 'files'],
    ['completion f', ['fish']],
  ])('CLI-1 completes "askee %s"', (line, expected) => {
    expect(complete(line)).toEqual(expected)
  })

  /** For each shell: its program, and a script that prints the completions of `askee agent --network l`. */
  const SHELLS: Record<keyof typeof COMPLETION_SCRIPTS, readonly [program: string, query: string]> = {
    bash: ['bash', 'COMP_WORDS=(askee agent --network l); COMP_CWORD=3; _askee askee l; echo "$COMPREPLY"'],
    // zsh completes only in its line editor, so the functions that it provides there are replaced.
    zsh: [
      'zsh',
      '_describe() { print $candidates }; words=(askee agent --network l); CURRENT=4; PREFIX=l; _askee',
    ],
    fish: ['fish', 'complete -C "askee agent --network l"'],
    powershell: ['pwsh', '(TabExpansion2 "askee agent --network l" 23).CompletionMatches.CompletionText'],
  }
  for (const [shell, [program, query]] of Object.entries(SHELLS)) {
    const isMissing =
      process.platform === 'win32' || spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0
    it.skipIf(isMissing)(`CLI-1 works in ${shell}`, async () => {
      const home = mkdtempSync(join(tmpdir(), 'askee-completion-'))
      onTestFinished(() => rmSync(home, { recursive: true }))
      mkdirSync(join(home, 'bin'))
      const launcher = `#!/bin/sh\nexec ${shellQuote(process.execPath)} ${shellQuote(MAIN)} "$@"\n`
      writeFileSync(join(home, 'bin/askee'), launcher, { mode: 0o755 })
      const env = { HOME: home, PATH: join(home, 'bin') + delimiter + process.env.PATH }
      const script = `${shell === 'zsh' ? 'compdef() {}\n' : ''}${COMPLETION_SCRIPTS[shell as keyof typeof COMPLETION_SCRIPTS]}\n${query}`
      const { stdout } = await promisify(execFile)(program, ['-c', script], { env })
      expect(stdout.trim()).toBe('local')
    })
  }

  const [powershell] = SHELLS.powershell
  it.skipIf(spawnSync(powershell, ['-v']).status !== 0)(
    'CLI-1 PowerShell passes no character to askee that cmd.exe would interpret',
    async () => {
      const line = `askee verify 'R&D' "a|b" '%c%`
      const script = `function askee { $global:passed = $args | ForEach-Object { $_ } }
        ${COMPLETION_SCRIPTS.powershell}
        $null = TabExpansion2 $env:LINE $env:LINE.Length; $passed -join ' '`
      const env = { ...process.env, LINE: line }
      const { stdout } = await promisify(execFile)(powershell, ['-NoProfile', '-c', script], { env })
      expect(stdout).toMatch(/^completion powershell [^&|%"]*R_D[^&|%"]*$/)
    },
  )
})
