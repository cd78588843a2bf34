;; Gives 1 MiB of zeros for each byte of the input.
(module
  (import "askee" "input_size" (func $size (result i32)))
  (import "askee" "output_write" (func $write (param i32 i32)))
  (memory (export "memory") 16 16)
  (func (export "run") (local $written i32)
    (loop $again
      (call $write (i32.const 0) (i32.const 1048576))
      (local.set $written (i32.add (local.get $written) (i32.const 1)))
      (br_if $again (i32.lt_u (local.get $written) (call $size))))))
