;; Fills 1 MiB of memory with pseudorandom bytes for each byte of the input, and never ends.
(module
  (import "askee" "input_size" (func $size (result i32)))
  (memory (export "memory") 0 8192)
  (func (export "step") (result i32) (local $at i32) (local $state i64)
    (if (memory.size) (then (return (i32.const 1))))
    (drop (memory.grow (i32.shl (call $size) (i32.const 4))))
    (loop $fill
      (local.set $state (i64.add (i64.mul (local.get $state) (i64.const 6364136223846793005)) (i64.const 1)))
      (i64.store32 (local.get $at) (i64.shr_u (local.get $state) (i64.const 32)))
      (local.set $at (i32.add (local.get $at) (i32.const 4)))
      (br_if $fill (i32.lt_u (local.get $at) (i32.shl (call $size) (i32.const 20)))))
    (i32.const 1)))
