#include <stdlib.h>
#include <string.h>
#include <wasi/api.h>

/** The base name of `argv[0]`, with which the functions of err.h begin their messages. wasi-libc does not store it. */
char *__askee_program_name(void) {
  static char *name;
  if (name) return name;
  size_t count, bytes;
  if (__wasi_args_sizes_get(&count, &bytes) || count == 0) return "";
  char **arguments = malloc(count * sizeof *arguments + bytes);
  if (!arguments || __wasi_args_get((uint8_t **)arguments, (uint8_t *)(arguments + count))) return "";
  char *slash = strrchr(arguments[0], '/');
  return name = slash ? slash + 1 : arguments[0];
}
