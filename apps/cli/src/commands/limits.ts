import type { Fuel } from '@askee/core'
import type { ExecutionLimits } from '@askee/sandbox'
import { Option } from 'commander'
import { integer } from './options.ts'

const MIB = 1_048_576

/** What one task may use, as the command line gives it. */
export interface LimitOptions {
  readonly fuel: number
  readonly memoryMb: number
  readonly outputKb: number
  readonly wallSeconds: number
  readonly deepStack?: boolean
}

/** `--fuel`, `--memory-mb`, `--output-kb`, `--wall-seconds` and `--deep-stack`, the same for every command that runs a module. */
export function limitOptions(): Option[] {
  return [
    new Option('--fuel <units>', 'work allowed per task')
      .argParser(integer(1, Number.MAX_SAFE_INTEGER))
      .default(10_000_000_000),
    new Option('--memory-mb <MiB>', 'memory allowed per task; less if the module declares less')
      .argParser(integer(1, 4096))
      .default(256),
    new Option('--output-kb <KiB>', 'output allowed per task').argParser(integer(0, 16_384)).default(1024),
    new Option('--wall-seconds <seconds>', 'time allowed per task on one machine')
      .argParser(integer(1, 172_800))
      .default(600),
    new Option(
      '--deep-stack',
      'allow a call stack eight times as deep; older nodes do not accept such tasks',
    ),
  ]
}

export function limitsOf({ fuel, memoryMb, outputKb, wallSeconds }: LimitOptions): ExecutionLimits {
  return {
    fuel: BigInt(fuel) as Fuel,
    memoryBytes: memoryMb * MIB,
    outputBytes: outputKb * 1024,
    wallTime: wallSeconds * 1000,
  }
}
