// Reports the environment variables that a program looks for in vain, so that its task fails if the researcher has them.
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

/** With this lookup flag, the adapter's path_open only reports a variable (packages/wasi/assembly/observed.ts). */
#define REPORT_VARIABLE (1 << 29)

/** The runtime libraries read these. A task has its own locale, time zone and temporary folder. */
static const char *const LIBRARY_PREFIXES[] = {"ASKEE_", "LC_", "FORT_"};
static const char *const LIBRARY_NAMES[] = {
  "LANG", "LANGUAGE", "NLSPATH", "MSGVERB", "TZ", "TMPDIR", "TMP", "TEMP", "TEMPDIR", "NO_STOP_MESSAGE", "DEFAULT_UTF8",
};

char *__real_getenv(const char *);
int __real_unsetenv(const char *);

static bool is_library_variable(const char *name) {
  for (int i = 0; i < sizeof LIBRARY_PREFIXES / sizeof(char *); i++)
    if (!strncmp(name, LIBRARY_PREFIXES[i], strlen(LIBRARY_PREFIXES[i]))) return true;
  for (int i = 0; i < sizeof LIBRARY_NAMES / sizeof(char *); i++)
    if (!strcmp(name, LIBRARY_NAMES[i])) return true;
  return false;
}

/** The descriptor is invalid, so other WASI runtimes do nothing. */
static void report(const char *name, bool is_removed) { (void)__wasi_path_open(-1, REPORT_VARIABLE, name, is_removed, 0, 0, 0, &(__wasi_fd_t){0}); }

char *__wrap_getenv(const char *name) {
  char *value = __real_getenv(name);
  if (!value && !is_library_variable(name)) report(name, false);
  return value;
}

int __wrap_unsetenv(const char *name) {
  if (name) report(name, true);
  return __real_unsetenv(name);
}
