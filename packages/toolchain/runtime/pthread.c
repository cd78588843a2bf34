// POSIX threads and semaphores on one CPU. The main thread runs the others in turn whenever it has to wait.
#include "scheduler.h"
#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include <wasi/api.h>

#define WEAK __attribute__((weak))
#define main_thread (&__askee_main_thread)
#define current __askee_thread
#define NANOSECONDS 1000000000ull
/** A yield is a short sleep, so that the clock advances while threads spin. */
#define YIELD_NANOSECONDS 100000

struct __pthread __askee_main_thread = {.next = main_thread}, *current = main_thread;

void __askee_fail(const char *message) {
  fprintf(stderr, "%s\n", message);
  abort();
}

static uint64_t now(void) {
  __wasi_timestamp_t time;
  (void)__wasi_clock_time_get(__WASI_CLOCKID_REALTIME, 0, &time);
  return time;
}

static uint64_t nanoseconds(const struct timespec *time) {
  if (!time) return NO_DEADLINE;
  if (time->tv_sec < 0) return 0;
  return time->tv_sec >= NO_DEADLINE / NANOSECONDS / 2 ? NO_DEADLINE / 2 : time->tv_sec * NANOSECONDS + time->tv_nsec;
}

static int wake(const volatile void *object) {
  pthread_t thread = main_thread;
  do {
    if (thread->awaited == object) thread->awaited = NULL;
  } while ((thread = thread->next) != main_thread);
  return 0;
}

/** Called when every thread waits: advances the clock to the first deadline, and ends that wait. */
static void time_out_first(void) {
  pthread_t first = main_thread;
  for (pthread_t thread = main_thread->next; thread != main_thread; thread = thread->next)
    if (thread->deadline < first->deadline) first = thread;
  if (first->deadline == NO_DEADLINE) __askee_fail("deadlock: every thread waits for another");
  __wasi_subscription_t timer = {.u.u.clock = {.timeout = first->deadline, .flags = __WASI_SUBCLOCKFLAGS_SUBSCRIPTION_CLOCK_ABSTIME}};
  __wasi_event_t event;
  __wasi_size_t count;
  (void)__wasi_poll_oneoff(&timer, &event, 1, &count);
  first->awaited = NULL;
  first->timed_out = true;
}

/** Gives each thread that can run one turn. Returns whether there was any. */
static bool run_others(void) {
  bool ran = false;
  for (pthread_t before = main_thread, thread; (thread = before->next) != main_thread;) {
    if (!thread->awaited) {
      __askee_run_thread(thread);
      ran = true;
    }
    if (!thread->finished) {
      before = thread;
      continue;
    }
    before->next = thread->next;
    thread->next = NULL;
    wake(thread);
    wake(&main_thread->next);
    if (thread->detached) free(thread);
  }
  return ran;
}

/** Waits until `wake(object)` is called. Returns 0 or ETIMEDOUT. */
static int wait_for(const volatile void *object, uint64_t deadline) {
  current->awaited = object;
  current->deadline = deadline;
  current->timed_out = false;
  if (current != main_thread) __askee_leave_thread();
  else
    while (main_thread->awaited)
      if (!run_others()) time_out_first();
  return current->timed_out ? ETIMEDOUT : 0;
}

static int sleep_for(uint64_t duration) {
  wait_for(&duration, now() + duration);
  return 0;
}

WEAK int nanosleep(const struct timespec *duration, struct timespec *rest) { return sleep_for(nanoseconds(duration)); }
WEAK int usleep(unsigned microseconds) { return sleep_for(microseconds * 1000ull); }
WEAK unsigned sleep(unsigned seconds) { return sleep_for(seconds * NANOSECONDS); }
WEAK int sched_yield(void) { return sleep_for(YIELD_NANOSECONDS); }

// Threads. pthread_create is in fibers.c.

static void (*destructors[MAX_KEYS])(void *);
static bool used_keys[MAX_KEYS];

void __askee_finish_thread(void *result) {
  while (current->cleanup) _pthread_cleanup_pop(current->cleanup, 1);
  for (int key = 0; key < MAX_KEYS; key++) {
    void *value = current->values[key];
    current->values[key] = NULL;
    if (value && destructors[key]) destructors[key](value);
  }
  current->result = result;
  current->finished = true;
}

void pthread_exit(void *result) {
  __askee_finish_thread(result);
  if (current != main_thread) __askee_leave_thread();
  while (main_thread->next != main_thread) wait_for(&main_thread->next, NO_DEADLINE);
  exit(0);
}

int pthread_join(pthread_t thread, void **result) {
  if (thread == current) return EDEADLK;
  while (thread->next) wait_for(thread, NO_DEADLINE);
  if (result) *result = thread->result;
  return pthread_detach(thread);
}

int pthread_detach(pthread_t thread) {
  thread->detached = true;
  if (!thread->next) free(thread);
  return 0;
}

pthread_t pthread_self(void) { return current; }
int(pthread_equal)(pthread_t a, pthread_t b) { return a == b; }
int pthread_setname_np(pthread_t thread, const char *name) { return 0; }
int pthread_setcancelstate(int state, int *old) { return 0; }
int pthread_setcanceltype(int type, int *old) { return 0; }
int pthread_setconcurrency(int level) { return 0; }
WEAK int pthread_getconcurrency(void) { return 0; }
WEAK void pthread_testcancel(void) {}
int pthread_atfork(void (*prepare)(void), void (*parent)(void), void (*child)(void)) { return 0; }

void _pthread_cleanup_push(struct __ptcb *handler, void (*function)(void *), void *argument) {
  *handler = (struct __ptcb){function, argument, current->cleanup};
  current->cleanup = handler;
}

void _pthread_cleanup_pop(struct __ptcb *handler, int run) {
  current->cleanup = handler->__next;
  if (run) handler->__f(handler->__x);
}

#define STACK_SIZE(attributes) (attributes)->__u.__s[0]
#define DETACH_STATE(attributes) (attributes)->__u.__s[1]

int pthread_attr_init(pthread_attr_t *attributes) {
  *attributes = (pthread_attr_t){0};
  STACK_SIZE(attributes) = 8 << 20;
  return 0;
}

int pthread_attr_destroy(pthread_attr_t *attributes) { return 0; }
int pthread_attr_setscope(pthread_attr_t *attributes, int scope) { return 0; }
int pthread_attr_setstacksize(pthread_attr_t *attributes, size_t size) { return STACK_SIZE(attributes) = size, 0; }
int pthread_attr_getstacksize(const pthread_attr_t *attributes, size_t *size) { return *size = STACK_SIZE(attributes), 0; }
int pthread_attr_setdetachstate(pthread_attr_t *attributes, int state) { return DETACH_STATE(attributes) = state, 0; }
int pthread_attr_getdetachstate(const pthread_attr_t *attributes, int *state) { return *state = DETACH_STATE(attributes), 0; }

int pthread_key_create(pthread_key_t *key, void (*destructor)(void *)) {
  for (*key = 0; *key < MAX_KEYS; ++*key) {
    if (used_keys[*key]) continue;
    used_keys[*key] = true;
    destructors[*key] = destructor;
    return 0;
  }
  return EAGAIN;
}

int pthread_key_delete(pthread_key_t key) {
  pthread_t thread = main_thread;
  do thread->values[key] = NULL;
  while ((thread = thread->next) != main_thread);
  used_keys[key] = false;
  return 0;
}

void *pthread_getspecific(pthread_key_t key) { return current->values[key]; }
int pthread_setspecific(pthread_key_t key, const void *value) { return current->values[key] = (void *)value, 0; }

int pthread_once(pthread_once_t *state, void (*initialize)(void)) {
  enum { NEW, RUNNING, DONE };
  while (*state == RUNNING) wait_for(state, NO_DEADLINE);
  if (*state == DONE) return 0;
  *state = RUNNING;
  initialize();
  *state = DONE;
  return wake(state);
}

// Mutexes. Their static initializer is all zeros.

#define TYPE(mutex) (mutex)->__u.__i[0]
#define OWNER(mutex) (mutex)->__u.__p[1]
#define DEPTH(mutex) (mutex)->__u.__i[2]

int pthread_mutexattr_init(pthread_mutexattr_t *attributes) { return attributes->__attr = 0; }
int pthread_mutexattr_destroy(pthread_mutexattr_t *attributes) { return 0; }
int pthread_mutexattr_settype(pthread_mutexattr_t *attributes, int type) { return attributes->__attr = type, 0; }
WEAK int pthread_mutexattr_gettype(const pthread_mutexattr_t *attributes, int *type) { return *type = attributes->__attr, 0; }
int pthread_mutex_destroy(pthread_mutex_t *mutex) { return 0; }

int pthread_mutex_init(pthread_mutex_t *mutex, const pthread_mutexattr_t *attributes) {
  *mutex = (pthread_mutex_t){0};
  if (attributes) TYPE(mutex) = attributes->__attr;
  return 0;
}

int pthread_mutex_timedlock(pthread_mutex_t *mutex, const struct timespec *deadline) {
  if (OWNER(mutex) == current && TYPE(mutex) == PTHREAD_MUTEX_ERRORCHECK) return EDEADLK;
  if (OWNER(mutex) != current || TYPE(mutex) != PTHREAD_MUTEX_RECURSIVE)
    while (OWNER(mutex))
      if (wait_for(mutex, nanoseconds(deadline))) return ETIMEDOUT;
  OWNER(mutex) = current;
  DEPTH(mutex)++;
  return 0;
}

/** A deadline in the past. A failing attempt still lets the others run, so that a loop of attempts ends. */
static const struct timespec past;

int pthread_mutex_lock(pthread_mutex_t *mutex) { return pthread_mutex_timedlock(mutex, NULL); }
int pthread_mutex_trylock(pthread_mutex_t *mutex) { return pthread_mutex_timedlock(mutex, &past) ? EBUSY : 0; }

int pthread_mutex_unlock(pthread_mutex_t *mutex) {
  if (!OWNER(mutex) || (OWNER(mutex) != current && TYPE(mutex) != PTHREAD_MUTEX_NORMAL)) return EPERM;
  if (--DEPTH(mutex)) return 0;
  OWNER(mutex) = NULL;
  return wake(mutex);
}

// Condition variables. A signal wakes every waiter, which POSIX allows.

int pthread_condattr_init(pthread_condattr_t *attributes) { return 0; }
int pthread_condattr_destroy(pthread_condattr_t *attributes) { return 0; }
int pthread_condattr_setclock(pthread_condattr_t *attributes, clockid_t clock) { return 0; }
int pthread_cond_init(pthread_cond_t *condition, const pthread_condattr_t *attributes) { return 0; }
int pthread_cond_destroy(pthread_cond_t *condition) { return 0; }
int pthread_cond_signal(pthread_cond_t *condition) { return wake(condition); }
int pthread_cond_broadcast(pthread_cond_t *condition) { return wake(condition); }
int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) { return pthread_cond_timedwait(condition, mutex, NULL); }

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
  pthread_mutex_unlock(mutex);
  int error = wait_for(condition, nanoseconds(deadline));
  pthread_mutex_lock(mutex);
  return error;
}

// Read-write locks and spin locks count their holders; -1 is a writer.

static int acquire(int *holders, bool exclusive, uint64_t deadline) {
  while (exclusive ? *holders != 0 : *holders < 0)
    if (wait_for(holders, deadline)) return EBUSY;
  *holders += exclusive ? -1 : 1;
  return 0;
}

static int release(int *holders) {
  *holders += *holders < 0 ? 1 : -1;
  return wake(holders);
}

WEAK int pthread_rwlockattr_init(pthread_rwlockattr_t *attributes) { return 0; }
WEAK int pthread_rwlockattr_destroy(pthread_rwlockattr_t *attributes) { return 0; }
int pthread_rwlock_init(pthread_rwlock_t *lock, const pthread_rwlockattr_t *attributes) { return lock->__u.__i[0] = 0; }
int pthread_rwlock_destroy(pthread_rwlock_t *lock) { return 0; }
int pthread_rwlock_rdlock(pthread_rwlock_t *lock) { return acquire(lock->__u.__i, false, NO_DEADLINE); }
int pthread_rwlock_wrlock(pthread_rwlock_t *lock) { return acquire(lock->__u.__i, true, NO_DEADLINE); }
int pthread_rwlock_tryrdlock(pthread_rwlock_t *lock) { return acquire(lock->__u.__i, false, 0); }
int pthread_rwlock_trywrlock(pthread_rwlock_t *lock) { return acquire(lock->__u.__i, true, 0); }
WEAK int pthread_rwlock_timedrdlock(pthread_rwlock_t *lock, const struct timespec *deadline) { return acquire(lock->__u.__i, false, nanoseconds(deadline)) ? ETIMEDOUT : 0; }
WEAK int pthread_rwlock_timedwrlock(pthread_rwlock_t *lock, const struct timespec *deadline) { return acquire(lock->__u.__i, true, nanoseconds(deadline)) ? ETIMEDOUT : 0; }
int pthread_rwlock_unlock(pthread_rwlock_t *lock) { return release(lock->__u.__i); }
int pthread_spin_init(pthread_spinlock_t *lock, int shared) { return *lock = 0; }
int pthread_spin_destroy(pthread_spinlock_t *lock) { return 0; }
int pthread_spin_lock(pthread_spinlock_t *lock) { return acquire(lock, true, NO_DEADLINE); }
int pthread_spin_trylock(pthread_spinlock_t *lock) { return acquire(lock, true, 0); }
int pthread_spin_unlock(pthread_spinlock_t *lock) { return release(lock); }

// Barriers.

#define PARTIES(barrier) (barrier)->__u.__i[0]
#define ARRIVED(barrier) (barrier)->__u.__i[1]

int pthread_barrier_init(pthread_barrier_t *barrier, const pthread_barrierattr_t *attributes, unsigned count) {
  PARTIES(barrier) = count;
  ARRIVED(barrier) = 0;
  return count ? 0 : EINVAL;
}

WEAK int pthread_barrierattr_init(pthread_barrierattr_t *attributes) { return 0; }
WEAK int pthread_barrierattr_destroy(pthread_barrierattr_t *attributes) { return 0; }
int pthread_barrier_destroy(pthread_barrier_t *barrier) { return 0; }

int pthread_barrier_wait(pthread_barrier_t *barrier) {
  if (++ARRIVED(barrier) < PARTIES(barrier)) return wait_for(barrier, NO_DEADLINE);
  ARRIVED(barrier) = 0;
  wake(barrier);
  return PTHREAD_BARRIER_SERIAL_THREAD;
}

// Semaphores.

int sem_init(sem_t *semaphore, int shared, unsigned value) { return semaphore->__val[0] = value, 0; }
int sem_destroy(sem_t *semaphore) { return 0; }
int sem_getvalue(sem_t *semaphore, int *value) { return *value = semaphore->__val[0], 0; }
int sem_post(sem_t *semaphore) { return semaphore->__val[0]++, wake(semaphore); }
int sem_wait(sem_t *semaphore) { return sem_timedwait(semaphore, NULL); }
int sem_trywait(sem_t *semaphore) { return sem_timedwait(semaphore, &past) ? (errno = EAGAIN, -1) : 0; }

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
  while (semaphore->__val[0] == 0)
    if (wait_for(semaphore, nanoseconds(deadline))) return errno = ETIMEDOUT, -1;
  semaphore->__val[0]--;
  return 0;
}
