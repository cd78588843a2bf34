import { writeFileSync } from 'node:fs'
import loadWabt from 'wabt'

/**
 * Writes a WASI program that logs "started" and prints its one argument. The argument's first letter chooses what follows:
 * `b` prints a mebibyte more, `f` exits with `exitCode`, `l` loops forever and `t` traps.
 */
export async function writeJobProgram(path: string, exitCode = 3): Promise<void> {
  const when = (letter: string, then: string): string =>
    `(if (i32.eq (i32.load8_u (local.get $word)) (i32.const ${letter.charCodeAt(0)})) (then ${then}))`
  const text = `(module
    (import "wasi_snapshot_preview1" "args_sizes_get" (func $sizes (param i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "args_get" (func $args (param i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
    (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))
    (memory (export "memory") 17 17)
    (data (i32.const 512) "started\\n")
    (func $put (param i32 i32 i32)
      (i32.store (i32.const 0) (local.get 1))
      (i32.store (i32.const 4) (local.get 2))
      (drop (call $write (local.get 0) (i32.const 0) (i32.const 1) (i32.const 8))))
    (func (export "_start") (local $word i32)
      (call $put (i32.const 2) (i32.const 512) (i32.const 8))
      (drop (call $sizes (i32.const 16) (i32.const 20)))
      (drop (call $args (i32.const 32) (i32.const 1024)))
      (local.set $word (i32.load (i32.const 36)))
      (call $put (i32.const 1) (local.get $word) (i32.sub (i32.add (i32.const 1023) (i32.load (i32.const 20))) (local.get $word)))
      ${when('b', '(call $put (i32.const 1) (i32.const 65536) (i32.const 1048576))')}
      ${when('f', `(call $exit (i32.const ${exitCode}))`)}
      ${when('l', '(loop (br 0))')}
      ${when('t', 'unreachable')}))`
  writeFileSync(path, (await loadWabt()).parseWat('job.wat', text).toBinary({}).buffer)
}
