// Uses what programs for Linux expect of the C library. It must print the same natively and as a task.
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>
#include <zlib.h>

static sigjmp_buf target;

static void descend(int depth) {
  if (depth == 0) siglongjmp(target, 7);
  descend(depth - 1);
  puts("not reached");
}

static int by_tens(const void *a, const void *b) { return *(int *)a / 10 - *(int *)b / 10; }
static void on_signal(int number) { puts("signal"); }

int main(int argc, char **argv) {
  int value = sigsetjmp(target, 1);
  printf("setjmp %d\n", value);
  if (!value) descend(5);

  int numbers[400];
  for (int i = 0; i < 400; i++) numbers[i] = rand() % 100;
  qsort(numbers, 400, sizeof *numbers, by_tens);
  for (int i = 0; i < 400; i += 13) printf("%d ", numbers[i]);
  srandom(4000000000u);
  printf("%ld\n", random());

  char name[] = "/tmp/askee-test-XXXXXX", text[64] = "";
  gzFile packed = gzdopen(mkstemp(name), "w");
  gzprintf(packed, "compressed %d", 42);
  gzclose(packed);
  packed = gzopen(name, "r");
  gzread(packed, text, sizeof text);
  printf("%s at %d\n", text, (int)gztell(packed));
  unlink(name);

  FILE *file = tmpfile();
  printf("lock %d\n", fcntl(fileno(file), F_SETLK, &(struct flock){.l_type = F_WRLCK}));
  fflush(stdout);
  int saved = dup(1);
  dup2(fileno(file), 1);
  puts("redirected");
  fflush(stdout);
  dup2(saved, 1);
  printf("shared position %d, %d\n", (int)lseek(fileno(file), 0, SEEK_CUR), dup2(saved, 40));

  sigaction(SIGINT, &(struct sigaction){.sa_handler = on_signal, .sa_flags = SA_RESTART}, NULL);
  raise(SIGINT);
  struct rusage usage;
  printf("memory %d\n", getrusage(RUSAGE_SELF, &usage) == 0 && usage.ru_maxrss > 0);
  if (argc > 5) return fork() + system("true");
}
