import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { printToStdout } from './output.ts'

/** The exit codes with which a shell reports a command that it cannot run. */
const NOT_RUNNABLE = [126, 127]

/** Prints text. If it is longer than the terminal, it goes through `PAGER`, or else through `less` or `more` if installed. */
export async function printPaged(text: string): Promise<void> {
  const { isTTY, rows } = process.stdout
  const { PAGER, TERM } = process.env
  if (isTTY && TERM !== 'dumb' && PAGER !== '' && text.split('\n').length >= rows) {
    // The `more` of Windows garbles UTF-8.
    const defaults = process.platform === 'win32' ? ['less'] : ['less', 'more']
    for (const pager of PAGER === undefined ? defaults : [PAGER])
      if (await runPager(pager, pager === PAGER, text)) return
  }
  printToStdout(text, 'verbatim')
}

/** Returns whether the pager ran. */
async function runPager(command: string, shell: boolean, text: string): Promise<boolean> {
  // These options let colors pass, and leave the text on the screen.
  const env = { ...process.env, LESS: `-RX ${process.env.LESS ?? ''}` }
  const pager = spawn(command, { shell, env, stdio: ['pipe', 'inherit', 'inherit'] })
  const ignore = (): void => undefined
  // The reader may quit before the end.
  pager.stdin.on('error', ignore).end(`${text}\n`)
  // Ctrl-C is for the pager, which must restore the terminal before the shell continues.
  process.on('SIGINT', ignore)
  const hasRun = await once(pager, 'close').then(
    ([code]) => !NOT_RUNNABLE.includes(code),
    () => false,
  )
  process.off('SIGINT', ignore)
  return hasRun
}
