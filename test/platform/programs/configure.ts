/** Times real configure scripts under `askee build`, beside their native runs. */
import { cp, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { median } from '../../bench/statistics.ts'
import { ASKEE_BIN_PATH } from '../../fixtures/askee.ts'
import { downloadSourcePackage, runTool } from './debian.ts'

const PACKAGES = ['libdivsufsort', 'fftw3', 'gsl']
const ROUNDS = 3

/** Logs the median wall time of each script, from interleaved runs. */
export async function measureConfigure(log: (text: string) => void): Promise<void> {
  for (const name of PACKAGES) {
    const source = await downloadSourcePackage({ name })
    const [native, task]: [number[], number[]] = [[], []]
    for (let round = 0; round < ROUNDS; round++) {
      native.push(await timeConfigure(source, []))
      task.push(await timeConfigure(source, [process.execPath, ASKEE_BIN_PATH, 'build']))
    }
    const [seconds, reference] = [median(task), median(native)]
    log(
      `${name}: ${seconds.toFixed(1)} s, natively ${reference.toFixed(1)} s: ${(seconds / reference).toFixed(2)} ×`,
    )
  }
}

async function timeConfigure(source: string, launcher: readonly string[]): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), 'askee-configure-'))
  try {
    await cp(source, folder, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true })
    const started = performance.now()
    await runTool('env', [...launcher, './configure'], folder)
    return (performance.now() - started) / 1000
  } finally {
    await rm(folder, { recursive: true })
  }
}
