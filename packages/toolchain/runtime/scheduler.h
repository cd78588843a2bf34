// Cooperative threads: a thread runs until it waits. pthread.c has the API, and fibers.c switches between threads.
#pragma once
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define MAX_KEYS 128
#define NO_DEADLINE UINT64_MAX

struct words {
  uint64_t *items;
  size_t count, capacity;
};

struct __pthread {
  /** The next thread in the ring of those that have not finished; null afterwards. */
  struct __pthread *next;
  /** What the thread waits for; null if it can run. */
  const volatile void *awaited;
  /** When its wait times out, in nanoseconds. */
  uint64_t deadline;
  bool timed_out, finished, detached;
  void *(*start)(void *);
  void *argument, *result;
  void *values[MAX_KEYS];
  struct __ptcb *cleanup;

  // Used by fibers.c.
  size_t stack_size;
  char *stack, *stack_pointer, *thread_locals;
  /** The saved call stack, with the innermost frame on top. */
  struct words frames;
};

extern struct __pthread __askee_main_thread, *__askee_thread;

/** Runs a thread until it waits or finishes. Only the main thread calls this. Null in programs that start no threads. */
__attribute__((weak)) void __askee_run_thread(pthread_t thread);
/** Returns from `__askee_run_thread`, and continues when that is called again. */
__attribute__((weak)) void __askee_leave_thread(void);
/** Runs the current thread's cleanup handlers and destructors, and marks it as finished. */
void __askee_finish_thread(void *result);
_Noreturn void __askee_fail(const char *message);
