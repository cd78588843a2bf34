;; A WASI program: writes the file that its first argument names, then its standard input.
;; An input that starts with "!" goes to standard error with exit code 3; one that starts with "*" never ends.
(module
  (import "wasi_snapshot_preview1" "args_get" (func $args_get (param i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "path_open"
    (func $path_open (param i32 i32 i32 i32 i32 i64 i64 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_read" (func $fd_read (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "fd_write" (func $fd_write (param i32 i32 i32 i32) (result i32)))
  (import "wasi_snapshot_preview1" "proc_exit" (func $proc_exit (param i32)))
  (memory (export "memory") 1)

  ;; 0: one iovec; 8: a count; 12: a descriptor; 64: argv; 256: the arguments; 4096: the buffer.
  (func $read (param $fd i32)
    (i32.store (i32.const 0) (i32.const 4096))
    (i32.store (i32.const 4) (i32.const 4096))
    (drop (call $fd_read (local.get $fd) (i32.const 0) (i32.const 1) (i32.const 4))))
  (func $write (param $fd i32)
    (drop (call $fd_write (local.get $fd) (i32.const 0) (i32.const 1) (i32.const 8))))

  (func (export "_start") (local $path i32) (local $length i32)
    (drop (call $args_get (i32.const 64) (i32.const 256)))
    (local.set $path (i32.load (i32.const 68)))
    (block $end
      (loop $next
        (br_if $end (i32.eqz (i32.load8_u (i32.add (local.get $path) (local.get $length)))))
        (local.set $length (i32.add (local.get $length) (i32.const 1)))
        (br $next)))
    (if (call $path_open (i32.const 3) (i32.const 0) (local.get $path) (local.get $length)
          (i32.const 0) (i64.const 2) (i64.const 0) (i32.const 0) (i32.const 12))
      (then (call $proc_exit (i32.const 2))))
    (call $read (i32.load (i32.const 12)))
    (call $write (i32.const 1))
    (call $read (i32.const 0))
    (loop $spin (br_if $spin (i32.eq (i32.load8_u (i32.const 4096)) (i32.const 42))))
    (if (i32.eq (i32.load8_u (i32.const 4096)) (i32.const 33))
      (then (call $write (i32.const 2)) (call $proc_exit (i32.const 3))))
    (call $write (i32.const 1))))
