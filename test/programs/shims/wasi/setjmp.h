/* Tasks have no exception handling, so a long jump aborts. Lua jumps only on errors and coroutine yields. */
#pragma once
#include <stdlib.h>

typedef int jmp_buf[1];

#define setjmp(buffer) 0
#define longjmp(buffer, value) abort()
