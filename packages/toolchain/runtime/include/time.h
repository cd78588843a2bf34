#pragma once
#include_next <time.h>

#define CLOCK_MONOTONIC_RAW CLOCK_MONOTONIC
#define CLOCK_MONOTONIC_COARSE CLOCK_MONOTONIC
#define CLOCK_REALTIME_COARSE CLOCK_REALTIME

/* CPU time starts at zero, and clock() counts microseconds (cpu-time.c). */
extern const struct __clockid __askee_cpu_clock;
#define CLOCK_PROCESS_CPUTIME_ID (&__askee_cpu_clock)
#define CLOCK_THREAD_CPUTIME_ID (&__askee_cpu_clock)
#undef CLOCKS_PER_SEC
#define CLOCKS_PER_SEC ((clock_t)1000000)
