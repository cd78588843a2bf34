import { AskeeError, errorText, silentLogger, systemClock, systemTimers } from '@askee/core'
import { chooseExecutor } from '@askee/sandbox'

/**
 * Checks that this machine has a second engine besides V8, which is always available.
 * @throws AskeeError `simulate/engines` if it does not
 */
export async function assertTwoEngines(): Promise<void> {
  const components = { clock: systemClock, timers: systemTimers, logger: silentLogger }
  const wasmtime = chooseExecutor(components, { policy: 'native' })
  try {
    await wasmtime.start()
  } catch (cause) {
    throw new AskeeError(
      'simulate/engines',
      `--engines diverse needs two engines, but this machine has only v8: ${errorText(cause)}. Build the other one with: npm run build:native`,
      {},
      { cause },
    )
  } finally {
    await wasmtime.stop()
  }
}
