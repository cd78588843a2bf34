// Parses 3,000 generated command lines with getopt, getopt_long and getopt_long_only.
#include "show.h"
#include <getopt.h>
#include <unistd.h>

#define PICK(array) array[rand() % COUNT(array)]

int main(void) {
  static int flag;
  char *words[] = {"file", "other", "3", "", "-", "--", "-a", "-ab", "-k", "-k3", "-ak", "-o", "-ox", "-z", "-az", "-:", "--all", "--al", "--all=1",
                   "--size", "--size=4", "--si=", "--opt", "--opt=2", "--flag", "--none", "--none=1", "-size", "-al", "-f", "--col", "--a=1"};
  const char *specifications[] = {"abk:o::", ":abk:o::", "+abk:", "-abk:", "+:k:"};
  struct option options[] = {{"all", 0, 0, 'a'}, {"allow", 0, 0, 'w'}, {"size", 1, 0, 's'}, {"opt", 2, 0, 'o'},
                             {"flag", 0, &flag, 7}, {"color", 0, 0, 'c'}, {"colour", 0, 0, 'c'}, {0}};
  setbuf(stdout, NULL);
  dup2(1, 2);
  for (int round = 0; round < 3000; round++) {
    if (round == 2900) setenv("POSIXLY_CORRECT", "1", 1);
    char *argv[9] = {"program"};
    int argc = 1 + rand() % 8, kind = round % 3;
    const char *letters = PICK(specifications);
    printf("%d %s", kind, letters);
    for (int i = 1; i < argc; i++) printf(" '%s'", argv[i] = PICK(words));
    optind = flag = 0;
    for (;;) {
      int index = -1;
      int found = kind ? (kind == 1 ? getopt_long : getopt_long_only)(argc, argv, letters, options, &index) : getopt(argc, argv, letters);
      printf(" [%d %s %d %d %d %d]", found, optarg, optind, index, flag, found == '?' || found == ':' ? optopt : 0);
      if (found == -1) break;
      // Programs take a second value for an option this way.
      if (found == 'k' && optind < argc && round % 2) printf(" %s", argv[optind++]);
    }
    for (int i = 1; i < argc; i++) printf(" '%s'", argv[i]);
    puts("");
  }
}
