;; Outputs as many MiB as the first u32 of its input says. Each MiB begins with the input.
(module
  (import "askee" "input_read" (func $input_read (param i32 i32 i32) (result i32)))
  (import "askee" "output_write" (func $output_write (param i32 i32)))
  (memory (export "memory") 16 16)
  (func (export "run") (local $written i32)
    (drop (call $input_read (i32.const 0) (i32.const 0) (i32.const 8)))
    (loop $more
      (call $output_write (i32.const 0) (i32.const 1048576))
      (local.set $written (i32.add (local.get $written) (i32.const 1)))
      (br_if $more (i32.lt_u (local.get $written) (i32.load (i32.const 0)))))))
