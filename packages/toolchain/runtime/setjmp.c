// The functions that LLVM calls when it compiles setjmp and longjmp to WebAssembly exceptions.
#include <stdint.h>

/** The tag that LLVM catches in a function that called setjmp. */
#define LONGJMP_TAG 1

/** Stored in the program's jmp_buf. */
struct jump {
  /** Identifies the call of the function that called setjmp. */
  void *invocation;
  /** Identifies the setjmp within that function. */
  uint32_t label;
  /** The payload of the exception. */
  struct {
    struct jump *jump;
    int value;
  } thrown;
};

void __wasm_setjmp(struct jump *jump, uint32_t label, void *invocation) {
  jump->invocation = invocation;
  jump->label = label;
}

uint32_t __wasm_setjmp_test(struct jump *jump, void *invocation) {
  return jump->invocation == invocation ? jump->label : 0;
}

void __wasm_longjmp(struct jump *jump, int value) {
  jump->thrown.jump = jump;
  jump->thrown.value = value ? value : 1;
  __builtin_wasm_throw(LONGJMP_TAG, &jump->thrown);
}
