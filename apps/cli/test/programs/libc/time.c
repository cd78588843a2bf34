#include "show.h"
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/times.h>
#include <time.h>
#include <unistd.h>

int main(void) {
  struct tms used;
  struct timespec now;
  struct rusage usage;
  INT(CLOCKS_PER_SEC);
  INT(sysconf(_SC_CLK_TCK));
  // All measures of CPU time start near zero, and reading them takes no noticeable time.
  clock_t start = times(&used);
  for (int i = 0; i < 10000; i++) times(&used);
  INT((times(NULL) - start) / 6000);
  INT(used.tms_utime / 100);
  INT(clock() / 1000000);
  INT(getrusage(RUSAGE_SELF, &usage), usage.ru_utime.tv_sec);
  INT(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now), now.tv_sec);
  INT(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now), now.tv_sec);
  INT(clock_getres(CLOCK_PROCESS_CPUTIME_ID, &now));

  char text[99];
  time_t moments[] = {1709175845, -86399, 4102491600};
  for (int i = 0; i < COUNT(moments); i++) {
    TEXT(asctime(gmtime(moments + i)));
    EACH(f, "%a %A %b %B %c", "%C %d %D %e %F %g %G", "%H %I %j %m %M %p %r %R", "%S %T %u %U %V %w %W", "%x %X %y %Y %z %%", "%-d %_m %0e %Ey %Od", "%k", "%l", "%-l%P", "%^a %^B", "%10A|%4d", "%Q", "%S.%f", "5%") {
      size_t length = strftime(text, sizeof text, f, gmtime(moments + i));
      printf("%s: %.*s\n", f, (int)length, text);
    }
  }
  INT(strftime(text, 4, "%Y", gmtime(moments)));
  struct tm date = {.tm_year = 124, .tm_mon = 13, .tm_mday = 31, .tm_hour = -1};
  INT(timegm(&date));
  INT(date.tm_yday);
  const char *dates[][2] = {{"2024-03-05", "%Y-%m-%d"}, {"2024-03-05 07:08:09x", "%F %T"}, {"20240305", "%Y%m%d"}, {"5 march 99", "%d %B %y"},
    {"2024 100", "%Y %j"}, {"12:30 AM", "%I:%M %p"}, {"07:08+0130", "%R%z"}, {"07Z", "%H%z"}, {"07 -02:30", "%k %z"}, {"07 UTC", "%H %Z"}, {"3/ 5/24", "%m/%e/%y"}, {"13", "%m"}, {"86400", "%s"}};
  for (int i = 0; i < COUNT(dates); i++) {
    date = (struct tm){0};
    const char *rest = strptime(dates[i][0], dates[i][1], &date);
    printf("%s: %s\n", dates[i][1], rest);
    if (rest) printf("%d %ld %s", date.tm_yday, (long)date.tm_gmtoff, asctime(&date));
  }
}
