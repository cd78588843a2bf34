// Starts threads and switches between their call stacks. After linking, `withFibers` of @askee/wasm rewrites the
// functions that can wait, so that they save their frames here.
#include "scheduler.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>

/** Keeps the compiler from drawing conclusions from a function's body. */
#define OPAQUE __attribute__((weak, noinline))
#define MIN_STACK_BYTES (256 << 10)

// These three get their bodies after linking.
OPAQUE void __askee_suspend(void) { __builtin_trap(); }
OPAQUE bool __askee_has_suspended(void) { __builtin_trap(); }
OPAQUE void __askee_resume_frame(void) { __builtin_trap(); }

/** The frames that the current thread saves as it suspends, innermost first. */
static struct words unwound;

static void push(struct words *words, uint64_t word) {
  if (words->count == words->capacity) {
    words->capacity = words->capacity * 2 + 64;
    words->items = realloc(words->items, words->capacity * sizeof word);
    if (!words->items) abort();
  }
  words->items[words->count++] = word;
}

void __askee_save_word(uint64_t word) { push(&unwound, word); }
uint64_t __askee_load_word(void) { return __askee_thread->frames.items[--__askee_thread->frames.count]; }

__asm__(".globaltype __stack_pointer, i32");

static inline __attribute__((always_inline)) char *get_stack_pointer(void) {
  char *pointer;
  __asm__ volatile("global.get __stack_pointer\n local.set %0" : "=r"(pointer));
  return pointer;
}

static inline __attribute__((always_inline)) void set_stack_pointer(char *pointer) {
  __asm__ volatile("local.get %0\n global.set __stack_pointer" : : "r"(pointer) : "memory");
}

// `askee cc` puts the variables that are declared with __thread or _Thread_local into this section.
extern char __start_askee_tls[], __stop_askee_tls[];
__attribute__((used, section("askee_tls"))) static char ensure_section = 1;
#define THREAD_LOCAL_BYTES (size_t)(__stop_askee_tls - __start_askee_tls)
static char *initial_thread_locals;

static char *copy_thread_locals(const char *from) {
  char *copy = malloc(THREAD_LOCAL_BYTES);
  if (!copy) abort();
  return memcpy(copy, from, THREAD_LOCAL_BYTES);
}

__attribute__((constructor(101))) static void save_initial_thread_locals(void) {
  initial_thread_locals = copy_thread_locals(__start_askee_tls);
  __askee_main_thread.thread_locals = copy_thread_locals(__start_askee_tls);
}

static void switch_to(pthread_t thread) {
  memcpy(__askee_thread->thread_locals, __start_askee_tls, THREAD_LOCAL_BYTES);
  memcpy(__start_askee_tls, thread->thread_locals, THREAD_LOCAL_BYTES);
  __askee_thread = thread;
}

/** In C++ programs, exceptions.cpp replaces this. */
OPAQUE void *__askee_call_thread(void *(*start)(void *), void *argument) { return start(argument); }

OPAQUE void __askee_thread_main(pthread_t thread) {
  __askee_finish_thread(__askee_call_thread(thread->start, thread->argument));
}

__attribute__((noinline)) void __askee_run_thread(pthread_t thread) {
  // A thread gets its stack only now, so threads that never wait use one stack after the other.
  bool is_new = !thread->stack;
  if (is_new) {
    thread->stack = aligned_alloc(16, thread->stack_size);
    if (!thread->stack) __askee_fail("not enough memory for the stack of a thread");
    thread->stack_pointer = thread->stack + thread->stack_size;
    thread->thread_locals = copy_thread_locals(initial_thread_locals);
  }
  switch_to(thread);
  char *own_stack_pointer = get_stack_pointer();
  set_stack_pointer(thread->stack_pointer);
  if (is_new) __askee_thread_main(thread);
  while (!__askee_has_suspended() && thread->frames.count) __askee_resume_frame();
  set_stack_pointer(own_stack_pointer);
  while (unwound.count) push(&thread->frames, unwound.items[--unwound.count]);
  switch_to(&__askee_main_thread);
  if (!thread->finished) return;
  free(thread->stack);
  free(thread->thread_locals);
  free(thread->frames.items);
}

__attribute__((noinline)) void __askee_leave_thread(void) {
  __askee_thread->stack_pointer = get_stack_pointer();
  __askee_suspend();
}

int pthread_create(pthread_t *created, const pthread_attr_t *attributes, void *(*start)(void *), void *argument) {
  pthread_attr_t defaults;
  pthread_attr_init(&defaults);
  if (!attributes) attributes = &defaults;
  size_t stack_size;
  int state;
  pthread_attr_getstacksize(attributes, &stack_size);
  pthread_attr_getdetachstate(attributes, &state);
  pthread_t thread = calloc(1, sizeof *thread);
  if (!thread) return EAGAIN;
  thread->stack_size = stack_size < MIN_STACK_BYTES ? MIN_STACK_BYTES : stack_size & -16;
  thread->detached = state == PTHREAD_CREATE_DETACHED;
  thread->start = start;
  thread->argument = argument;
  // Threads start in the order of their creation.
  pthread_t last = __askee_thread;
  while (last->next != &__askee_main_thread) last = last->next;
  thread->next = last->next;
  *created = last->next = thread;
  return 0;
}
