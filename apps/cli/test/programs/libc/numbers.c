// Random numbers on both sides of the limits of the fast paths in strtod, strtof and printf.
#include "show.h"

int main(void) {
  srand(1);
  for (int round = 0; round < 5000; round++) {
    char text[64], *end = text;
    int digits = 1 + rand() % 20, point = rand() % (digits + 1);
    if (rand() % 2) *end++ = '-';
    for (int at = 0; at < digits; at++) end += sprintf(end, at == point ? ".%d" : "%d", rand() % 10);
    if (rand() % 2) sprintf(end, "e%d", rand() % 61 - 30);
    double value = strtod(text, NULL);
    int precision = rand() % 20;
    printf("%s %a %a %.*e %.*f", text, value, strtof(text, NULL), precision, value, precision, value);
    // An exact tie, and a value that needs more bits than a double has.
    printf(" %.2f %.2Lf\n", (round - 2500) / 8.0, 0x1p58L + round / 8.0L);
  }
}
