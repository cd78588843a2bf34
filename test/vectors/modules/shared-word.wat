;; Outputs the 8 bytes of shared data at the offset that its input gives as a u64.
(module
  (import "askee" "input_read" (func $input_read (param i32 i32 i32) (result i32)))
  (import "askee" "shared_read" (func $shared_read (param i32 i64 i32) (result i32)))
  (import "askee" "output_write" (func $output_write (param i32 i32)))
  (memory (export "memory") 1 1)
  (func (export "run")
    (drop (call $input_read (i32.const 0) (i32.const 0) (i32.const 8)))
    (call $output_write (i32.const 0) (call $shared_read (i32.const 0) (i64.load (i32.const 0)) (i32.const 8)))))
