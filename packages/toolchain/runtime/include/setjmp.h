#pragma once
#include_next <setjmp.h>

/* The compiler recognizes only setjmp and longjmp. Signal masks have no effect in a task. */
#define _setjmp setjmp
#define _longjmp longjmp
#define sigsetjmp(buffer, save_mask) setjmp(buffer)
#define siglongjmp longjmp
