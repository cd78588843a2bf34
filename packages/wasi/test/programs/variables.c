#include <stdio.h>
#include <stdlib.h>

int main(void) {
  const char *names[] = {"SENT", "SEN", "UNSENT", "REMOVED", "OWN", "LC_ALL"};
  unsetenv("REMOVED");
  putenv("OWN=1");
  for (int i = 0; i < 6; i++) printf("%s ", getenv(names[i]) ?: "-");
}
