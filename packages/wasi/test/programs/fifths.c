/* `fifths ID` prints a number. `fifths ID FILE` prints every fifth block of the file. */
#include <stdio.h>
#include <stdlib.h>

static char block[100000];

int main(int count, char **args) {
  if (count < 3) return printf("%d\n", 3 * atoi(args[1])) < 0;
  FILE *file = fopen(args[2], "rb");
  if (!file) return 1;
  for (size_t length, index = 0; (length = fread(block, 1, sizeof block, file)); index++)
    if (index % 5 == 0) fwrite(block, 1, length, stdout);
}
