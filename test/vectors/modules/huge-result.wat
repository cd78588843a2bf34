;; Gives the same 1 MiB for each byte of the input. The bytes are pseudorandom, so that transfers cannot compress them.
(module
  (import "askee" "input_size" (func $size (result i32)))
  (import "askee" "output_write" (func $write (param i32 i32)))
  (memory (export "memory") 16 16)
  (func (export "run") (local $written i32) (local $at i32) (local $state i64)
    (loop $fill
      (local.set $state (i64.add (i64.mul (local.get $state) (i64.const 6364136223846793005)) (i64.const 1)))
      (i64.store32 (local.get $at) (i64.shr_u (local.get $state) (i64.const 32)))
      (local.set $at (i32.add (local.get $at) (i32.const 4)))
      (br_if $fill (i32.lt_u (local.get $at) (i32.const 1048576))))
    (loop $again
      (call $write (i32.const 0) (i32.const 1048576))
      (local.set $written (i32.add (local.get $written) (i32.const 1)))
      (br_if $again (i32.lt_u (local.get $written) (call $size))))))
