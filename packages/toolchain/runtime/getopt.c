// Option parsing as getopt(3) describes it for Linux. wasi-libc's getopt stops at the first operand instead.
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WEAK __attribute__((weak))

WEAK char *optarg;
WEAK int optind = 1, opterr = 1, optopt = '?', optreset;

/** The unread letters of a word such as -abc. */
static char *cluster = "";
/** The operands that were passed over. They are adjacent in argv, and move towards its end. */
static struct { int start, count; } skipped;

struct call {
  int argc;
  char **argv;
  const char *letters;
  const struct option *options;
  int *index;
  bool allows_single_dash, stops_at_operand;
};

#define REPORT(call, ...) (opterr && *call.letters != ':' ? fprintf(stderr, __VA_ARGS__) : 0)
#define FAIL(call, option, format, ...) (REPORT(call, "%s: " format, call.argv[0], __VA_ARGS__), optopt = option)

static bool is_operand(const char *word) { return word[0] != '-' || !word[1]; }
static int missing_value(struct call call) { return *call.letters == ':' ? ':' : '?'; }

/** Moves the skipped operands behind the words before optind, which include any that the program has consumed itself. */
static void defer_operands(char **argv) {
  // The program may have set optind back.
  if (skipped.start + skipped.count > optind) skipped.count = optind > skipped.start ? optind - skipped.start : 0;
  if (!skipped.count) skipped.start = optind;
  for (; skipped.start + skipped.count < optind; skipped.start++) {
    char **first = argv + skipped.start, *word = first[skipped.count];
    memmove(first + 1, first, skipped.count * sizeof word);
    *first = word;
  }
}

static int parse_letter(struct call call) {
  char letter = *cluster++;
  const char *entry = letter == ':' ? NULL : strchr(call.letters, letter);
  bool takes_value = entry && entry[1] == ':';
  if (takes_value && *cluster) optarg = cluster;
  if (takes_value || !*cluster) cluster = "", optind++;
  if (!entry) return FAIL(call, letter, "invalid option -- '%c'\n", letter), '?';
  if (!takes_value || optarg || entry[2] == ':') return letter;
  if (optind >= call.argc) return FAIL(call, letter, "option requires an argument -- '%c'\n", letter), missing_value(call);
  optarg = call.argv[optind++];
  return letter;
}

static bool abbreviates(const char *text, const struct option *option) { return !strncmp(option->name, text, strcspn(text, "=")); }

/** Returns the option with exactly this name, or else the first one that it abbreviates. */
static const struct option *find_option(const struct option *option, const char *text) {
  const struct option *first = NULL;
  for (; option->name; option++) {
    if (!abbreviates(text, option)) continue;
    if (!option->name[strcspn(text, "=")]) return option;
    if (!first) first = option;
  }
  return first;
}

/** Reports the other options that `text` abbreviates, and returns whether there are any. */
static bool report_ambiguity(struct call call, const struct option *found, const char *dashes, const char *text) {
  bool is_ambiguous = false;
  for (const struct option *other = found + 1; other->name; other++) {
    bool is_alias = other->val == found->val && other->flag == found->flag && other->has_arg == found->has_arg;
    if (!abbreviates(text, other) || (is_alias && !call.allows_single_dash)) continue;
    if (!is_ambiguous) FAIL(call, 0, "option '%s%s' is ambiguous; possibilities: '%s%s'", dashes, text, dashes, found->name);
    REPORT(call, " '%s%s'", dashes, other->name);
    is_ambiguous = true;
  }
  if (is_ambiguous) REPORT(call, "\n");
  return is_ambiguous;
}

static int parse_name(struct call call, const char *dashes) {
  char *text = call.argv[optind++] + strlen(dashes), *end = text + strcspn(text, "=");
  const struct option *found = find_option(call.options, text);
  if (!found) return FAIL(call, 0, "unrecognized option '%s%s'\n", dashes, text), '?';
  if (found->name[end - text] && report_ambiguity(call, found, dashes, text)) return '?';
  if (*end && !found->has_arg) return FAIL(call, found->val, "option '%s%s' doesn't allow an argument\n", dashes, found->name), '?';
  if (*end) optarg = end + 1;
  else if (found->has_arg == required_argument) {
    if (optind >= call.argc) return FAIL(call, found->val, "option '%s%s' requires an argument\n", dashes, found->name), missing_value(call);
    optarg = call.argv[optind++];
  }
  if (call.index) *call.index = found - call.options;
  if (found->flag) *found->flag = found->val;
  return found->flag ? 0 : found->val;
}

static int next_option(struct call call) {
  if (!optind || optreset) optind = 1, optreset = skipped.count = 0, cluster = "";
  optarg = NULL;
  char mode = *call.letters == '+' || *call.letters == '-' ? *call.letters++ : 0;
  if (*cluster) return parse_letter(call);
  if (optind > call.argc) return -1;

  defer_operands(call.argv);
  if (!mode && !call.stops_at_operand && !getenv("POSIXLY_CORRECT"))
    while (optind < call.argc && is_operand(call.argv[optind])) optind++, skipped.count++;
  char *word = optind < call.argc ? call.argv[optind] : NULL;
  if (!word || !strcmp(word, "--")) {
    if (word) optind++;
    defer_operands(call.argv);
    optind = skipped.start;
    skipped.count = 0;
    return -1;
  }
  if (is_operand(word)) return mode == '-' ? (optarg = call.argv[optind++], 1) : -1;
  if (call.options && word[1] == '-') return parse_name(call, "--");
  if (call.options && call.allows_single_dash && (!strchr(call.letters, word[1]) || (word[2] && find_option(call.options, word + 1))))
    return parse_name(call, "-");
  cluster = word + 1;
  return parse_letter(call);
}

WEAK int getopt(int argc, char *const *argv, const char *letters) { return next_option((struct call){argc, (char **)argv, letters}); }

/** The getopt of programs that ask for strict POSIX (include/unistd.h). */
WEAK int __askee_posix_getopt(int argc, char *const *argv, const char *letters) {
  return next_option((struct call){argc, (char **)argv, letters, .stops_at_operand = true});
}

WEAK int getopt_long(int argc, char *const *argv, const char *letters, const struct option *options, int *index) {
  return next_option((struct call){argc, (char **)argv, letters, options, index});
}

WEAK int getopt_long_only(int argc, char *const *argv, const char *letters, const struct option *options, int *index) {
  return next_option((struct call){argc, (char **)argv, letters, options, index, .allows_single_dash = true});
}
