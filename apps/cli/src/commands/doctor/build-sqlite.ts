import { errorCode } from '@askee/core'
import { loadSqliteDriver, locateSqliteDriver } from '@askee/store'
import { rebuildSqliteDriver } from '@askee/toolchain'
import { type JsonOption, printNote, printResult } from '../../terminal/output.ts'

const BUILT = `SQLite now works on this system. Below glibc 2.30 there is no WebRTC, so
computers behind two routers exchange their data through a relay.`

/** Runs `askee doctor --build-sqlite`. */
export async function buildSqlite(options: JsonOption): Promise<void> {
  printResult(options, { built: await buildSqliteIfNeeded() }, ({ built }) =>
    built ? BUILT : 'SQLite already works on this system, so nothing was built.',
  )
}

async function buildSqliteIfNeeded(): Promise<boolean> {
  try {
    loadSqliteDriver()
    return false
  } catch (error) {
    if (errorCode(error) !== 'store/system-too-old') throw error
  }
  const write = (text: string | Uint8Array): void => void process.stderr.write(text)
  await rebuildSqliteDriver(locateSqliteDriver(), { note: printNote, stdout: write, stderr: write })
  loadSqliteDriver()
  return true
}
