// Writes each argument into the file that it names.
#include <stdio.h>

int main(int argc, char **argv) {
  for (int i = 1; i < argc; i++) {
    FILE *file = fopen(argv[i], "w");
    if (!file || fputs(argv[i], file) < 0 || fclose(file)) return 2;
  }
}
