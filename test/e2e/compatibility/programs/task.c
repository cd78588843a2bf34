// task [WORD [FILE]] prints WORD, and writes it to FILE too. The word "fail" makes it fail.
// Without arguments, it prints its standard input in capitals.
#include <ctype.h>
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv) {
  if (argc == 1) {
    for (int c; (c = getchar()) != EOF;) putchar(toupper(c));
    return 0;
  }
  if (strcmp(argv[1], "fail") == 0) {
    fputs("failed\n", stderr);
    return 3;
  }
  puts(argv[1]);
  if (argc == 2) return 0;
  FILE *file = fopen(argv[2], "w");
  return !file || fputs(argv[1], file) < 0 || fclose(file);
}
