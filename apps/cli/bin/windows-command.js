// npm can put only a batch file on the PATH of Windows, and cmd.exe runs the text after an `&` in its arguments. Windows
// prefers a program of the same name, so the command copies its own there. An install script would not do: npm skips them.
import { copyFileSync, existsSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

const FOLDER_IN_PREFIX = join('node_modules', 'askee', 'lib', 'apps', 'cli', 'bin')

/** Puts `askee.exe` beside npm's `askee.cmd`, if `folder` is this one in a global installation. */
export function installWindowsCommand(folder) {
  if (!folder.endsWith(FOLDER_IN_PREFIX)) return
  const command = join(folder.slice(0, -FOLDER_IN_PREFIX.length), 'askee.exe')
  if (existsSync(command) || !existsSync(join(dirname(command), 'askee.cmd'))) return
  // Another command must never find half of the file.
  const draft = `${command}.${process.pid}.tmp`
  try {
    copyFileSync(join(folder, 'askee.exe'), draft)
    renameSync(draft, command)
  } catch (error) {
    // The package was built without Rust, or the folder belongs to another user.
    if (error.syscall === undefined) throw error
  } finally {
    rmSync(draft, { force: true })
  }
}
