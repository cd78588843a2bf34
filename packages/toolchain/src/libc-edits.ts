/**
 * Changes to the sources of wasi-libc, where it silently behaves otherwise than glibc. The edited files become part of Askee's
 * runtime library, which is linked first. apps/cli/test/programs/libc compares each behavior with a native build.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { AskeeError } from '@askee/core'
import { libcIncludeFolders } from './headers.ts'
import { MATH_ERRNO_EDITS } from './libc-math.ts'
import { type Edit, FAST_NUMBER_PARSING, FAST_NUMBER_PRINTING, MALLOC_FREE_LISTS } from './libc-speed.ts'
import type { ZigInstallation } from './zig.ts'

const MUSL = 'musl/src'
const TOP = 'wasi/libc-top-half/musl/src'
const BOTTOM = 'wasi/libc-bottom-half/cloudlibc/src'

/** Adds conversions to the row of printf's state table that follows a length modifier. */
function conversions(modifier: string, letters: string, type: string): Edit {
  return [
    ` ${modifier}-prefixed */`,
    `$& ${Array.from(letters, (one) => `S('${one}') = ${type},`).join(' ')}`,
  ]
}

const PRINTF: readonly Edit[] = [
  ["S('m') = NOARG,", "$& S('q') = LLPRE, S('Z') = ZTPRE,"],
  conversions('L', 'di', 'LLONG'),
  conversions('L', 'ouxX', 'ULLONG'),
  conversions('ll', 'aefgAEFG', 'LDBL'),
  conversions('h', 'aefgAEFG', 'DBL'),
  // An unknown conversion, as in "95%, ", is printed. musl drops the rest of the text.
  [
    'if (OOB(*s)) goto inval;',
    'if (!*s && !f && !l10n) return 0; if (!*s) goto inval; if (OOB(*s)) { s++; st = 0; break; }',
  ],
  [
    'if (!st) goto inval;',
    "if (!st) { if (s[-1] == '%') a = s - 1; l = s - a; if (f) out(f, a, l); continue; }",
  ],
  ["case 'p':", '$& if (!arg.i) { a = "(nil)"; z = a + (p = 5); fl &= ~ZERO_PAD; break; }'],
  ['"(null)"', 'p >= 0 && p < 6 ? "" : $&'],
]

const SCANF: readonly Edit[] = [
  // %Ld, %qd and %llf. musl reports success for the first and the last, but stores nothing.
  ["case 'L':", "$& case 'q':"],
  ['#define SIZE_ll  3', '#define SIZE_ll SIZE_L'],
  ['for (width=0;', "if (*p == '\\'') p++; $&"],
  // %20c accepts a shorter last field.
  ["t == 'c' && shcnt(f) != width", '0'],
]

const STRFTIME: readonly Edit[] = [
  [
    "case 'a':",
    `case 'k': val = tm->tm_hour; def_pad = '_'; goto number;
    case 'l': val = (tm->tm_hour + 11) % 12 + 1; def_pad = '_'; goto number;
    case 'P': fmt = tm->tm_hour < 12 ? "am" : "pm"; goto string; $&`,
  ],
  ['pad = 0;', "$& const char *start = f - 1; int is_upper = *f == '^'; f += is_upper;"],
  [
    'width = strtoul(f, &p, 10);',
    "p = (char *)f; width = *f - '0' < 10U ? strtoul(f, &p, 10) : 0; size_t field = width;",
  ],
  // An unknown conversion is printed, and every field can have a width.
  [
    'if (!t) break;',
    `if (!t) { f -= !*f; t = start; k = f + 1 - start; }
    for (; !width && field > k && l < n; field--) s[l++] = pad == '0' || (!pad && *t - '0' < 10U) ? '0' : ' ';`,
  ],
  ['l += k;', "for (; k; k--, l++) if (is_upper && s[l] - 'a' < 26U) s[l] -= 32;"],
]

const STRPTIME: readonly Edit[] = [
  ['int want_century', 'int has_date = 0, has_weekday = 0, has_day_of_year = 0; $&'],
  [
    'switch (*f++) {',
    `if (*f == 'E' || *f == 'O') f++;
    if (strchr("CdeHIjklmMSUwWyYzZ", *f)) while (isspace(*s)) s++;
    has_date |= !!strchr("bBhdemyY", *f), has_weekday |= !!strchr("aAw", *f), has_day_of_year |= *f == 'j';
    $&
    case 'F': if (!(s = strptime(s, "%Y-%m-%d", tm))) return 0; break;
    case 's': if (!isdigit(*s) || !localtime_r(&(time_t){strtoll(s, (char **)&s, 10)}, tm)) return 0; break;
    case 'Z': while (*s && !isspace(*s)) s++; break;
    case 'z': {
      struct tm offset = {0};
      char sign = *s++;
      if (sign == '+' || sign == '-') s = strptime(s, "%R", &offset) ?: strptime(s, "%H%M", &offset) ?: strptime(s, "%H", &offset);
      else if (sign != 'Z') s = 0;
      if (!s) return 0;
      tm->__tm_gmtoff = (offset.tm_hour * 60 + offset.tm_min) * (sign == '-' ? -60 : 60);
      break;
    }`,
  ],
  ["case 'H':", "$& case 'k':"],
  ["case 'I':", "$& case 'l':"],
  // The fields that follow from the date are filled in.
  [
    'return (char *)s;',
    `if (has_date) {
      struct tm day = {.tm_year = tm->tm_year, .tm_mon = tm->tm_mon, .tm_mday = tm->tm_mday};
      if (has_day_of_year) day.tm_mon = 0, day.tm_mday = tm->tm_yday + 1;
      timegm(&day);
      if (has_day_of_year) tm->tm_mon = day.tm_mon, tm->tm_mday = day.tm_mday;
      if (!has_weekday) tm->tm_wday = day.tm_wday;
      tm->tm_yday = day.tm_yday;
    } $&`,
  ],
]

const WRONG_DIRECTION: readonly Edit[] = [
  [/^/, '#include <errno.h>\n'],
  ['f->flags |= F_ERR;', '$& errno = EBADF;'],
]
/** Programs test the permissions before they read a file, and size their buffers by the block size. */
const FILE_STATUS: Edit = [
  /to_public_stat\(.*/,
  '$& buf->st_mode |= S_ISDIR(buf->st_mode) ? 0755 : 0644; buf->st_blksize = 4096; buf->st_blocks = (buf->st_size + 511) / 512;',
]

/** The edits for each file, by its path in Zig's folder `libc`. */
export const LIBC_EDITS: Readonly<Record<string, readonly Edit[]>> = {
  ...MATH_ERRNO_EDITS,
  [`${TOP}/stdio/vfprintf.c`]: [...PRINTF, ...FAST_NUMBER_PRINTING],
  [`${TOP}/stdio/vfscanf.c`]: SCANF,
  [`${TOP}/time/strftime.c`]: STRFTIME,
  [`${MUSL}/time/strptime.c`]: STRPTIME,
  // Text without a number leaves errno alone, and scanf accepts the number in "100eV" and "0x".
  [`${TOP}/internal/floatscan.c`]: [
    FAST_NUMBER_PARSING,
    [/errno = EINVAL;/g, ''],
    [/(e10 == LLONG_MIN.*?) else \{.*?\}/s, '$1'],
  ],
  [`${TOP}/internal/intscan.c`]: [
    [/(shlim\(f, 0\);\s*)errno = EINVAL;/, '$1'],
    ['else shlim(f, 0);', ''],
  ],
  [`${TOP}/errno/strerror.c`]: [
    [
      'const char *s;',
      'const char *__askee_error_text(int), *s = __askee_error_text(e); if (s) return (char *)s;',
    ],
  ],
  [`${MUSL}/stdio/__toread.c`]: WRONG_DIRECTION,
  // A write after a read continues where the program stopped reading, and not at the end of the buffer.
  [`${MUSL}/stdio/__towrite.c`]: [
    ...WRONG_DIRECTION,
    ['f->rpos = f->rend = 0;', 'if (f->rpos != f->rend) f->seek(f, f->rpos - f->rend, SEEK_CUR); $&'],
  ],
  // Programs write a table's header if ftell gives 0 for a file that they append to.
  [`${TOP}/stdio/fopen.c`]: [
    ['f = __fdopen', "if (*mode == 'a' && !strchr(mode, '+')) lseek(fd, 0, SEEK_END); $&"],
  ],
  'wasi/emmalloc/emmalloc.c': [
    [/^/, '#define NDEBUG\n#include <errno.h>\n'],
    // musl's internal headers define `weak` as a macro.
    ['__attribute__((weak))', 'weak'],
    ...MALLOC_FREE_LISTS,
    // A request for 4 GiB or more fails, instead of wrapping around to a small block.
    [
      'size_t bytes = num*size;',
      'size_t bytes; if (__builtin_mul_overflow(num, size, &bytes)) { errno = ENOMEM; return 0; }',
    ],
    // aligned_alloc accepts any size.
    [' || (size % alignment) != 0', ''],
  ],
  // An empty path is not the working directory.
  'wasi/libc-bottom-half/sources/posix.c': [
    [/static int find_relpath2\([^{]*\{/, '$& if (!*path) return -1;'],
  ],
  // Old programs give the access mode as 0, 1 or 2, or leave out O_RDONLY.
  [`${BOTTOM}/libc/fcntl/openat.c`]: [
    [
      'switch (oflag & O_ACCMODE)',
      'if (!(oflag & O_ACCMODE)) oflag = (oflag & ~3) | (oflag & 2 ? O_RDWR : oflag & 1 ? O_WRONLY : O_RDONLY); $&',
    ],
  ],
  [`${BOTTOM}/libc/sys/stat/fstat.c`]: [FILE_STATUS],
  [`${BOTTOM}/libc/sys/stat/fstatat.c`]: [FILE_STATUS],
  // Programs size their tables by these. The memory is a task's default limit, 2 GiB.
  [`${TOP}/conf/sysconf.c`]: [
    [
      /long sysconf\(int name\)\s*\{/,
      '$& if (name == _SC_OPEN_MAX) return 1024; if (name == _SC_PHYS_PAGES || name == _SC_AVPHYS_PAGES) return INT_MAX / PAGESIZE;',
    ],
  ],
}

/** Writes the edited sources into `folder`. Returns the path of each, with the flags that find its headers. */
export async function writeEditedLibc(zig: ZigInstallation, folder: string): Promise<Map<string, string[]>> {
  const sources = new Map<string, string[]>()
  for (const [name, edits] of Object.entries(LIBC_EDITS)) {
    let text = await readFile(join(zig.lib, 'libc', name), 'utf8')
    for (const [pattern, replacement] of edits) {
      const edited = text.replace(pattern, replacement)
      if (edited === text)
        throw new AskeeError('cli/toolchain', `expected ${name} in ${zig.lib} to contain ${pattern}`)
      text = edited
    }
    const path = join(folder, `libc-${basename(name)}`)
    await writeFile(path, text)
    const internal = [
      ...(name.includes('bottom-half')
        ? ['wasi/libc-bottom-half/headers/private', `${BOTTOM}/include`, BOTTOM]
        : []),
      ...['include', 'internal'].flatMap((part) => [`${TOP}/${part}`, `${MUSL}/${part}`]),
      ...[`${TOP}/../arch/wasm32`, 'musl/arch/generic', 'wasi/libc-top-half/headers/private', dirname(name)],
    ]
    const folders = [
      ...internal.map((one) => join(zig.lib, 'libc', one)),
      join(zig.lib, 'include'),
      ...libcIncludeFolders(zig),
    ]
    // The rest of libc is built without _REENTRANT, which changes the layout of FILE.
    sources.set(path, ['-U_REENTRANT', '-fno-strict-aliasing', ...folders.map((one) => `-I${one}`)])
  }
  return sources
}
