#include "show.h"
#include <math.h>
#include <wchar.h>

#define PRINT(format, ...) (printf("%s: ", format), printf(" -> %d\n", printf(format, __VA_ARGS__)))

int main(void) {
  EACH(f, "%d", "%+5d", "%-5d|", "%05d", "% d", "%.0d", "%#x", "%#o", "%hhd", "%hu", "%'d", "%1$d %1$x", "%3c", "%03c")
  PRINT(f, 1089);
  EACH(f, "%lld", "%Ld", "%qd", "%Lu", "%20Lx", "%jd") PRINT(f, 1LL << 40);
  EACH(f, "%zu", "%Zu", "%td") PRINT(f, (size_t)7);
  EACH(f, "%Lf", "%.3Le", "%llf", "%10llg") PRINT(f, 2.5L);
  double reals[] = {0, -0.0, 0.5, 2.5, 1e-5, 123456789.125, 1e22, INFINITY, NAN};
  EACH(f, "%f", "%.0f", "%e", "%G", "%#g", "%010.2lf", "%.20g", "%a", "%.1a", "%hf", "%'.2f")
  for (int i = 0; i < COUNT(reals); i++) PRINT(f, reals[i]);
  EACH(f, "95%, %d", "(%) %d", "%d%\n", "%d %\t%d", "%d% ]", "%5% %d", "%d %y %d", "%-5.2v %d", "%d %", "100%") PRINT(f, 1, 2);
  EACH(f, "%s", "%10s", "%.3s", "%.6s", "%p", "%8p", "%-8p|") PRINT(f, NULL);
  EACH(f, "%p", "%10p") PRINT(f, (void *)0x1234);
  EACH(f, "%05s", "%.2s") PRINT(f, "abc");
  PRINT("%*.*f|%ls", -9, 2, 1.0, L"wide");

  EACH(text, "12", " +12x", "", "x", "-", "0x1f", "0xg", "010", "4294967297", "1e5", "1e", "2e+x", "100ergs", "1.5D3", ".", ".5", "1,5", "inf", "nan", "NA", "1e999", "1e-999", "1e-310", "0x1p3") {
    printf("\"%s\"\n", text);
    char *end;
    INT(strtoll(text, &end, 0));
    TEXT(end);
    INT(strtoull(text, NULL, 16));
    INT(atoi(text));
    REAL(strtod(text, &end));
    TEXT(end);
    REAL(strtof(text, NULL));
    // C leaves it open whether atof sets errno, and the optimizer assumes that it does not.
    printf("%g\n", atof(text));
    EACH(f, "%d%s", "%i%s", "%x%s", "%2d%s", "%Ld%s", "%qd%s", "%'d%s", "%f%s", "%lf%s", "%3lf%s", "%3c%s", "%4[0-9]%s") {
      long long bits = 0;
      char rest[20] = "";
      int count = sscanf(text, f, &bits, rest);
      printf("%s of %s: %d %llx %s\n", f, text, count, bits, rest);
    }
  }
  char *word;
  TEXT(sscanf("one two", "%ms", &word), word);
  INT(strtol("1", NULL, 99));
  INT(strtol("x", NULL, 10));
  INT(strtoul("x", NULL, 10));
  long double wide = 0;
  REAL(sscanf("2.5", "%llf", &wide), wide);
}
