// Reports the environment variables that a program looks for in vain, so that its task fails if the researcher has them.
// Unlike the hooks that other compilers' programs get, this works without the functions' names.
#include <stdbool.h>
#include <stdlib.h>
#include <wasi/api.h>

/** With this lookup flag, the adapter's path_open only reports a variable (packages/wasi/assembly/observed.ts). */
#define REPORT_VARIABLE (1 << 29)

char *__real_getenv(const char *);
int __real_unsetenv(const char *);

/** The descriptor is invalid, so other WASI runtimes do nothing. */
static void report(const char *name, bool is_removed) { (void)__wasi_path_open(-1, REPORT_VARIABLE, name, is_removed, 0, 0, 0, &(__wasi_fd_t){0}); }

char *__wrap_getenv(const char *name) {
  char *value = __real_getenv(name);
  if (!value) report(name, false);
  return value;
}

int __wrap_unsetenv(const char *name) {
  if (name) report(name, true);
  return __real_unsetenv(name);
}
