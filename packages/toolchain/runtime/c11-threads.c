// The threads of C11, on top of POSIX threads. Their types have the same layout.
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdint.h>
#include <threads.h>

#define WEAK __attribute__((weak))

static int status_of(int error) {
  switch (error) {
    case 0: return thrd_success;
    case EBUSY: return thrd_busy;
    case ETIMEDOUT: return thrd_timedout;
    case EAGAIN:
    case ENOMEM: return thrd_nomem;
    default: return thrd_error;
  }
}

// In WebAssembly, a function that returns an int has the type of one that returns a pointer.
WEAK int thrd_create(thrd_t *thread, thrd_start_t start, void *argument) {
  return status_of(pthread_create(thread, NULL, (void *(*)(void *))start, argument));
}

WEAK int thrd_join(thrd_t thread, int *code) {
  void *result;
  int error = pthread_join(thread, &result);
  if (!error && code) *code = (intptr_t)result;
  return status_of(error);
}

WEAK void thrd_exit(int code) { pthread_exit((void *)(intptr_t)code); }
WEAK int thrd_detach(thrd_t thread) { return status_of(pthread_detach(thread)); }
WEAK int thrd_sleep(const struct timespec *duration, struct timespec *rest) { return nanosleep(duration, rest); }
WEAK void thrd_yield(void) { sched_yield(); }
WEAK thrd_t thrd_current(void) { return pthread_self(); }
WEAK int(thrd_equal)(thrd_t a, thrd_t b) { return a == b; }
WEAK void call_once(once_flag *flag, void (*initialize)(void)) { pthread_once(flag, initialize); }

WEAK int mtx_init(mtx_t *mutex, int type) {
  pthread_mutexattr_t attributes = {type & mtx_recursive ? PTHREAD_MUTEX_RECURSIVE : PTHREAD_MUTEX_NORMAL};
  return status_of(pthread_mutex_init((void *)mutex, &attributes));
}

WEAK void mtx_destroy(mtx_t *mutex) {}
WEAK int mtx_lock(mtx_t *mutex) { return status_of(pthread_mutex_lock((void *)mutex)); }
WEAK int mtx_trylock(mtx_t *mutex) { return status_of(pthread_mutex_trylock((void *)mutex)); }
WEAK int mtx_timedlock(mtx_t *mutex, const struct timespec *deadline) { return status_of(pthread_mutex_timedlock((void *)mutex, deadline)); }
WEAK int mtx_unlock(mtx_t *mutex) { return status_of(pthread_mutex_unlock((void *)mutex)); }

WEAK int cnd_init(cnd_t *condition) { return status_of(pthread_cond_init((void *)condition, NULL)); }
WEAK void cnd_destroy(cnd_t *condition) {}
WEAK int cnd_signal(cnd_t *condition) { return status_of(pthread_cond_signal((void *)condition)); }
WEAK int cnd_broadcast(cnd_t *condition) { return status_of(pthread_cond_broadcast((void *)condition)); }
WEAK int cnd_wait(cnd_t *condition, mtx_t *mutex) { return status_of(pthread_cond_wait((void *)condition, (void *)mutex)); }

WEAK int cnd_timedwait(cnd_t *condition, mtx_t *mutex, const struct timespec *deadline) {
  return status_of(pthread_cond_timedwait((void *)condition, (void *)mutex, deadline));
}

WEAK int tss_create(tss_t *key, tss_dtor_t destructor) { return pthread_key_create(key, destructor) ? thrd_error : thrd_success; }
WEAK void tss_delete(tss_t key) { pthread_key_delete(key); }
WEAK void *tss_get(tss_t key) { return pthread_getspecific(key); }
WEAK int tss_set(tss_t key, void *value) { return status_of(pthread_setspecific(key, value)); }
