#include "show.h"
#include <ctype.h>
#include <fnmatch.h>
#include <langinfo.h>
#include <libgen.h>
#include <locale.h>
#include <regex.h>
#include <search.h>
#include <unistd.h>
#include <wchar.h>

static int by_tens(const void *a, const void *b) { return *(int *)a / 10 - *(int *)b / 10; }
static int is_greater(const void *a, const void *b) { return *(int *)a > *(int *)b; }

int main(void) {
  TEXT(setlocale(LC_ALL, NULL));
  TEXT(localeconv()->decimal_point);
  INT(MB_CUR_MAX);
  INT(strcoll("a", "B") > 0);
  TEXT(setlocale(LC_NUMERIC, "POSIX"));
  setlocale(LC_ALL, "C.UTF-8");
  TEXT(nl_langinfo(CODESET));
  INT(mbstowcs(NULL, "größe", 0));
  for (int c = -1; c < 256; c++) printf("%d%d%d%d%x ", !isalpha(c), !isspace(c), !ispunct(c), !isprint(c), toupper(c));
  puts("");
  EACH(a, "a10", "A9", "a09", "") printf("%d %d %d\n", strcmp(a, "a9") < 0, strcasecmp(a, "a9"), strverscmp(a, "a9") < 0);
  EACH(path, "a/b.c", "a/b/", "/", "") TEXT(basename(strdup(path)));
  EACH(pattern, "*.c", "[!a]*", "[[:alpha:]].?") INT(fnmatch(pattern, "a.c", 0));
  EACH(pattern, "[0-9]+", "\\w+\\s", "\\bcd", "(a|ab)c?", "x{2,}", "(", "\\<c") {
    regex_t compiled;
    regmatch_t match = {-1, -1};
    int error = regcomp(&compiled, pattern, REG_EXTENDED) ?: regexec(&compiled, "abcd cd 12 xx", 1, &match, 0);
    printf("%s: %d %d %d\n", pattern, error, (int)match.rm_so, (int)match.rm_eo);
  }
  int items[50];
  for (int i = 0; i < COUNT(items); i++) items[i] = i * 37 % 53;
  qsort(items, COUNT(items), sizeof *items, by_tens);
  for (int key = 0; key < 60; key += 10) INT(*(int *)bsearch(&key, items, COUNT(items), sizeof key, by_tens));
  qsort(items, COUNT(items), sizeof *items, is_greater);
  for (int i = 0; i < COUNT(items); i++) printf("%d ", items[i]);
  puts("");
  char text[40];
  TEXT(gcvt(1234.5, 6, text));
  INT(!malloc(0));
  // The optimizer removes an allocation whose address is never used.
  void *volatile memory = realloc(malloc(9), 0);
  INT(!memory);
  INT((size_t)malloc(1) % 16);
  INT(sysconf(_SC_NPROCESSORS_ONLN) > 0);
  INT(sysconf(_SC_PHYS_PAGES) > 0);
  INT(sysconf(_SC_OPEN_MAX) > 0);
}
