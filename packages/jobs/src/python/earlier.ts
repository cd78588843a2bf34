/**
 * Work that Askee 0.5.0 or earlier began keeps that release's Python runtime. A task's key covers its module, command line,
 * environment and library, so any change to those would discard finished results and running tasks.
 */
import { ignoreAcceptedExitCode } from '../results/outputs.ts'
import { RunRecord } from '../results/record.ts'

/** The command line and environment of those releases. They must never change. */
export const EARLIER_COMMAND = {
  args: [
    '/usr/local/bin/python.wasm',
    '-c',
    `import os, sys
__file__ = sys.argv[0] = sys.argv.pop(1)
sys.path[:] = [os.path.dirname(os.path.abspath(__file__)), *filter(None, sys.path), os.getcwd()]
del os, sys
exec(compile(open(__file__, "rb").read(), __file__, "exec"))`,
  ],
  env: { PYTHONDONTWRITEBYTECODE: '1', HOME: '/tmp', MPLBACKEND: 'agg' },
} as const

/** Whether an output folder has results or unfinished tasks of the earlier runtime. Failures are not worth keeping. */
export function hasEarlierWork(outputDir: string, okExit: readonly number[] | undefined): boolean {
  // Only `askee run` records `keepsPaths`. Fetched results are not reused anyway.
  return RunRecord.read(outputDir)
    .values()
    .some(
      ({ keepsPaths, runtime, failure }) =>
        keepsPaths && runtime === undefined && typeof ignoreAcceptedExitCode(failure, okExit) !== 'string',
    )
}
