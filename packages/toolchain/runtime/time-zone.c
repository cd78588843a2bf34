// Local time as glibc computes it, in the zone that the researcher's computer sends (packages/jobs/src/planning/time-zone.ts).
#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define WEAK __attribute__((weak))
#define HOUR 3600
#define DAY (24 * HOUR)

WEAK char *tzname[2] = {"UTC", "UTC"};
WEAK long timezone;
WEAK int daylight;

/** A kind of local time. Its offset is in seconds east of UTC. */
struct type {
  char *name;
  int offset, is_summer;
};

/** The day and time of a yearly change: `Jday`, `day` or `Mmonth.week.day`. */
struct change {
  char form;
  int month, week, day, time;
};

static struct zone {
  char *name;
  struct type *types;
  struct transition { time_t at; struct type *type; } *transitions;
  int count;
  /** The rule for the time after the last transition: standard and summer time, and the start of each. */
  struct type rule[2];
  struct change starts[2];
} zone;

/** Reads `[+-]hh[:mm[:ss]]`. */
static int parse_time(char **text) {
  int sign = **text == '-' ? -1 : 1, seconds = abs((int)strtol(*text, text, 10)) * HOUR;
  for (int unit = 60; unit > 0 && **text == ':'; unit /= 60) seconds += strtol(*text + 1, text, 10) * unit;
  return sign * seconds;
}

static char *parse_name(char **text) {
  bool is_quoted = **text == '<';
  char *start = *text + is_quoted, *end = start;
  while (is_quoted ? *end && *end != '>' : isalpha(*end)) end++;
  *text = end + (is_quoted && *end);
  return strndup(start, end - start);
}

static bool parse_change(char **text, struct change *change) {
  if (**text != ',') return false;
  change->form = *++*text;
  *text += change->form == 'M' || change->form == 'J';
  if (change->form == 'M') {
    change->month = strtol(*text, text, 10);
    if (**text == '.') change->week = strtol(*text + 1, text, 10);
    if (**text != '.') return false;
    ++*text;
  }
  change->day = strtol(*text, text, 10);
  change->time = **text == '/' ? (++*text, parse_time(text)) : 2 * HOUR;
  return true;
}

/** Reads a rule of POSIX, such as `CET-1CEST,M3.5.0,M10.5.0/3`. */
static bool parse_rule(char *text) {
  if (!strncmp(text, "Etc/", 4) && !strpbrk(text, "+-")) text += 4;
  if (!*text) text = "UTC";
  bool is_utc = !strcmp(text, "UTC") || !strcmp(text, "GMT");
  zone.rule[0].name = parse_name(&text);
  if (!*text) return is_utc;
  zone.rule[0].offset = -parse_time(&text);
  if (!*text) return true;
  zone.rule[1] = (struct type){parse_name(&text), zone.rule[0].offset + HOUR, 1};
  if (*text && *text != ',') zone.rule[1].offset = -parse_time(&text);
  return parse_change(&text, zone.starts + 1) && parse_change(&text, zone.starts) && !*text;
}

static long long parse_number(char **text) { return strtoll(strsep(text, " "), NULL, 36); }

/** Reads the words that follow the zone's name. */
static bool parse_sent_zone(char *text) {
  char *rule = strsep(&text, " ");
  int types = parse_number(&text);
  zone.types = calloc(types, sizeof *zone.types);
  for (int i = 0; i < types; i++)
    zone.types[i] = (struct type){strsep(&text, " "), parse_number(&text), parse_number(&text)};
  zone.count = parse_number(&text);
  zone.transitions = calloc(zone.count, sizeof *zone.transitions);
  for (time_t i = 0, at = 0; i < zone.count; i++)
    zone.transitions[i] = (struct transition){at += parse_number(&text), zone.types + parse_number(&text)};
  return parse_rule(rule);
}

static _Noreturn void fail(const char *name) {
  const char *parts[] = {"askee: the task lacks the time zone ", name, ". Send it with --env TZ=", name, "\n"};
  for (int i = 0; i < 5; i++) write(STDERR_FILENO, parts[i], strlen(parts[i]));
  abort();
}

/** Names stay allocated, because `tm_zone` points to them. */
static void load_zone(void) {
  static char *sent_name, *sent_words;
  if (!sent_name) {
    sent_words = strdup(getenv("ASKEE_ZONE") ?: "UTC");
    sent_name = strsep(&sent_words, " ");
  }
  char *name = getenv("TZ") ?: sent_name;
  if (zone.name && !strcmp(name, zone.name)) return;
  free(zone.transitions);
  free(zone.types);
  free(zone.name);
  zone = (struct zone){strdup(name)};
  int error = errno;
  bool is_sent = sent_words && !strcmp(name + (*name == ':'), sent_name + (*sent_name == ':'));
  if (!(is_sent ? parse_sent_zone(strdup(sent_words)) : parse_rule(name + (*name == ':')))) fail(name);
  errno = error;

  struct type *summer = zone.rule[1].name ? zone.rule + 1 : NULL;
  for (int i = zone.count - 1; i >= 0 && !summer; i--)
    if (zone.transitions[i].type->is_summer) summer = zone.transitions[i].type;
  tzname[0] = zone.rule[0].name;
  tzname[1] = (summer ?: zone.rule)->name;
  timezone = -zone.rule[0].offset;
  daylight = summer != NULL;
}

static time_t time_of_change(int is_summer, int year) {
  struct change change = zone.starts[is_summer];
  struct tm date = {.tm_year = year, .tm_mday = change.day + 1};
  // Julian days skip 29 February.
  if (change.form == 'J') date.tm_mon = change.day < 60 ? 0 : 2, date.tm_mday = change.day < 60 ? change.day : change.day - 59;
  if (change.form == 'M') date.tm_mon = change.month - 1, date.tm_mday = 1;
  time_t midnight = timegm(&date);
  if (change.form == 'M') {
    date.tm_mday += (change.day - date.tm_wday + 7) % 7 + 7 * (change.week - 1);
    midnight = timegm(&date);
    // The fifth week stands for the last one.
    if (date.tm_mon != change.month - 1) midnight -= 7 * DAY;
  }
  return midnight + change.time - zone.rule[!is_summer].offset;
}

static struct type *type_at(time_t time) {
  if (zone.count > 0 && time < zone.transitions[zone.count - 1].at) {
    int low = 0, high = zone.count;
    while (low < high) {
      int middle = (low + high) / 2;
      if (zone.transitions[middle].at <= time) low = middle + 1;
      else high = middle;
    }
    return low == 0 ? zone.types : zone.transitions[low - 1].type;
  }
  struct tm date;
  if (!zone.rule[1].name || !gmtime_r(&time, &date)) return zone.rule;
  // glibc applies no rule before 1970.
  int year = date.tm_year < 70 ? 70 : date.tm_year;
  time_t start = time_of_change(1, year), end = time_of_change(0, year);
  return zone.rule + (start <= end ? start <= time && time < end : time < end || start <= time);
}

WEAK void tzset(void) { load_zone(); }

// Defining the internal name too keeps wasi-libc's version out of the program.
struct tm *__localtime_r(const time_t *time, struct tm *date) {
  load_zone();
  struct type *type = type_at(*time);
  time_t local;
  if (__builtin_add_overflow(*time, type->offset, &local) || !gmtime_r(&local, date)) return errno = EOVERFLOW, NULL;
  date->tm_isdst = type->is_summer;
  date->tm_gmtoff = type->offset;
  date->tm_zone = type->name;
  return date;
}

WEAK struct tm *localtime_r(const time_t *time, struct tm *date) { return __localtime_r(time, date); }

/** Returns the offset of the nearest standard or summer time, within about seven years. */
static int find_offset(time_t time, int is_summer) {
  for (time_t distance = 0; distance < 229222800; distance += 601200)
    for (int sign = -1; sign <= 1; sign += 2)
      if (type_at(time + sign * distance)->is_summer == is_summer) return type_at(time + sign * distance)->offset;
  return type_at(time)->offset + (is_summer ? HOUR : -HOUR);
}

WEAK time_t mktime(struct tm *date) {
  // As in glibc, the last result decides which of two equal local times is meant.
  static int last_offset;
  load_zone();
  struct tm fields = *date;
  time_t local = timegm(&fields);
  struct type *guess = type_at(local - last_offset);
  struct type *type = type_at(local - guess->offset);
  bool is_skipped = type->offset != guess->offset && type_at(local - type->offset)->offset != type->offset;
  int offset = type->offset, wanted = date->tm_isdst > 0;
  if (is_skipped) {
    // A time that the clocks skip has the offset of the kind that was asked for, or else that of standard time.
    if (type->is_summer != wanted) offset = guess->offset;
  } else if (date->tm_isdst >= 0 && type_at(local - offset)->is_summer != wanted) offset = find_offset(local - offset, wanted);
  time_t time = local - offset;
  if (!__localtime_r(&time, date)) return -1;
  last_offset = offset;
  return time;
}
