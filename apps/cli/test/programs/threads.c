// A producer, a pool of workers and a consumer that all wait for each other, deep in their call stacks.
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { WORKERS = 3, JOBS = 50 };
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static pthread_barrier_t barrier;
static sem_t done;
static int slot;
static _Thread_local int own = 100;

static int take(void) {
  pthread_mutex_lock(&mutex);
  while (slot == 0) pthread_cond_wait(&changed, &mutex);
  int job = slot;
  if (job > 0) slot = 0;
  pthread_cond_broadcast(&changed);
  pthread_mutex_unlock(&mutex);
  return job;
}

static int (*volatile take_indirectly)(void) = take;

/** Keeps values in locals and on the stack while it waits. */
static double take_at_depth(int depth, double weight, jmp_buf end) {
  volatile char frame[100];
  frame[depth] = depth;
  if (depth > 0) return take_at_depth(depth - 1, weight, end) + weight * (frame[depth] - depth);
  int job = take_indirectly();
  if (job < 0) longjmp(end, 1);
  return job * weight;
}

static void *work(void *argument) {
  int number = (long)argument;
  own += number;
  double *sum = calloc(1, sizeof *sum);
  jmp_buf end;
  pthread_barrier_wait(&barrier);
  if (!setjmp(end))
    for (;;) {
      *sum += take_at_depth(10 + number, 0.5, end);
      sem_post(&done);
      usleep(10);
    }
  if (own != 100 + number) abort();
  if (number == 1) pthread_exit(sum);
  return sum;
}

static void *leave(void *argument) { exit(3); }

int main(void) {
  pthread_t threads[WORKERS];
  own = 7;
  sem_init(&done, 0, 0);
  pthread_barrier_init(&barrier, NULL, WORKERS);
  for (long i = 0; i < WORKERS; i++) pthread_create(&threads[i], NULL, work, (void *)i);
  for (int job = 1; job <= JOBS + 1; job++) {
    pthread_mutex_lock(&mutex);
    slot = job <= JOBS ? job : -1;
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&mutex);
    if (job <= JOBS) sem_wait(&done);
  }
  double total = 0, *sum;
  for (int i = 0; i < WORKERS; i++) {
    pthread_join(threads[i], (void **)&sum);
    total += *sum;
  }
  pthread_mutex_lock(&mutex);
  int error = pthread_cond_timedwait(&changed, &mutex, &(struct timespec){time(NULL)});
  printf("total %g, own %d, timed out %d\n", total, own, error == ETIMEDOUT);
  pthread_create(threads, NULL, leave, NULL);
  pthread_join(threads[0], NULL);
}
