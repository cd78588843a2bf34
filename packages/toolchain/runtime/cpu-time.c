// A task's CPU time is the time that its clock has advanced since the start. These functions report it in the units of Linux.
#include <sys/resource.h>
#include <sys/times.h>
#include <time.h>
#include <unistd.h>
#include <wasi/api.h>

#define WEAK __attribute__((weak))
#define NANOSECONDS 1000000000
/** The value at which a task's clock starts (packages/wasi/assembly/clock.ts). */
#define START_SECONDS 946684800

const struct __clockid { __wasi_clockid_t id; } __askee_cpu_clock = {__WASI_CLOCKID_PROCESS_CPUTIME_ID};

static struct timespec read_clock(clockid_t clock) {
  __wasi_timestamp_t now = 0;
  (void)__wasi_clock_time_get(clock->id, 1, &now);
  // Other WASI runtimes have CPU clocks that start at zero.
  if (clock == CLOCK_PROCESS_CPUTIME_ID && now / NANOSECONDS >= START_SECONDS) now -= (uint64_t)START_SECONDS * NANOSECONDS;
  return (struct timespec){now / NANOSECONDS, now % NANOSECONDS};
}

static clock_t cpu_ticks(long per_second) {
  struct timespec time = read_clock(CLOCK_PROCESS_CPUTIME_ID);
  return time.tv_sec * per_second + time.tv_nsec / (NANOSECONDS / per_second);
}

// Defining the internal name too keeps wasi-libc's version out of the program.
int __clock_gettime(clockid_t clock, struct timespec *time) { return *time = read_clock(clock), 0; }
WEAK int clock_gettime(clockid_t clock, struct timespec *time) { return __clock_gettime(clock, time); }
WEAK clock_t clock(void) { return cpu_ticks(CLOCKS_PER_SEC); }

WEAK clock_t times(struct tms *used) {
  clock_t ticks = cpu_ticks(sysconf(_SC_CLK_TCK));
  if (used) *used = (struct tms){.tms_utime = ticks};
  return ticks;
}

WEAK int getrusage(int who, struct rusage *usage) {
  *usage = (struct rusage){0};
  if (who == RUSAGE_CHILDREN) return 0;
  struct timespec time = read_clock(CLOCK_PROCESS_CPUTIME_ID);
  usage->ru_utime = (struct timeval){time.tv_sec, time.tv_nsec / 1000};
  usage->ru_maxrss = __builtin_wasm_memory_size(0) * 64;
  return 0;
}
