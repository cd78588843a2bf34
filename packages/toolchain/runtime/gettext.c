// A task has no message catalogs, so every message stays in its own language.
#include <libintl.h>
#include <stddef.h>
#include <string.h>

#define WEAK __attribute__((weak))

WEAK char *gettext(const char *message) { return (char *)message; }
WEAK char *dgettext(const char *domain, const char *message) { return (char *)message; }
WEAK char *dcgettext(const char *domain, const char *message, int category) { return (char *)message; }
WEAK char *ngettext(const char *one, const char *other, unsigned long count) { return (char *)(count == 1 ? one : other); }
WEAK char *dngettext(const char *domain, const char *one, const char *other, unsigned long count) { return ngettext(one, other, count); }
WEAK char *dcngettext(const char *domain, const char *one, const char *other, unsigned long count, int category) { return ngettext(one, other, count); }
WEAK char *bindtextdomain(const char *domain, const char *folder) { return (char *)(folder ? folder : "/usr/share/locale"); }
WEAK char *bind_textdomain_codeset(const char *domain, const char *codeset) { return (char *)codeset; }

WEAK char *textdomain(const char *domain) {
  static char *current = "messages";
  return domain ? current = strdup(*domain ? domain : "messages") : current;
}
