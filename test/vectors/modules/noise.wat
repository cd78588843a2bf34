;; Writes as many pseudorandom bytes as the first word of its input states. They depend on every word of the input.
(module
  (import "askee" "input_read" (func $read (param i32 i32 i32) (result i32)))
  (import "askee" "output_write" (func $write (param i32 i32)))
  (memory (export "memory") 1 1)
  (global $x (mut i32) (i32.const 0))
  ;; Adds a word to the state, and takes a step of xorshift32.
  (func $step (param $word i32) (result i32)
    (global.set $x (i32.add (global.get $x) (local.get $word)))
    (global.set $x (i32.xor (global.get $x) (i32.shl (global.get $x) (i32.const 13))))
    (global.set $x (i32.xor (global.get $x) (i32.shr_u (global.get $x) (i32.const 17))))
    (global.set $x (i32.xor (global.get $x) (i32.shl (global.get $x) (i32.const 5))))
    (global.get $x))
  ;; Replaces each word of the first 1,000 bytes with the next state. Sizes are multiples of 1,000.
  (func $mix (param $mask i32) (local $at i32)
    (loop $words
      (i32.store (local.get $at) (call $step (i32.and (local.get $mask) (i32.load (local.get $at)))))
      (br_if $words (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 4))) (i32.const 1000)))))
  (func (export "run") (local $offset i32) (local $left i32)
    (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1000)))
    (local.set $left (i32.load (i32.const 0)))
    (loop $input
      (call $mix (i32.const -1))
      (local.set $offset (i32.add (local.get $offset) (i32.const 1000)))
      (br_if $input (call $read (i32.const 0) (local.get $offset) (i32.const 1000))))
    (loop $output
      (call $mix (i32.const 0))
      (call $write (i32.const 0) (i32.const 1000))
      (br_if $output (local.tee $left (i32.sub (local.get $left) (i32.const 1000)))))))
