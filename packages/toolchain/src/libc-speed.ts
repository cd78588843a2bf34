/** Edits of wasi-libc that make it faster and leave its results unchanged. apps/cli/test/programs/libc checks them against glibc. */

/** The arguments of `String.replace`. */
export type Edit = readonly [pattern: string | RegExp, replacement: string]

/**
 * musl parses numbers in `long double`, which WebAssembly computes in software. If the digits and the power of ten are both exact in
 * the result's type, one multiplication or division rounds correctly (Clinger's fast path). `x` holds `dc` digits, nine in each word.
 */
export const FAST_NUMBER_PARSING: Edit = [
  'if (!x[0]) return sign * 0.0;',
  `$&
  if (bits <= DBL_MANT_DIG && dc < 18 && __builtin_llabs(lrp - dc) <= (bits == DBL_MANT_DIG ? 22 : 10)) {
    static const double powers[] = {${Array.from({ length: 23 }, (_, exponent) => `1e${exponent}`)}};
    int64_t digits = dc > 9 ? (int64_t)x[0] * p10s[j - 1] + x[1] : x[0];
    if (digits >> bits == 0) {
      double value = lrp < dc ? sign * digits / powers[dc - lrp] : sign * digits * powers[lrp - dc];
      return bits == DBL_MANT_DIG ? value : (float)value;
    }
  }`,
]

/** printf avoids `long double` too. The digits of a `double` are exact in that type, and the rounding test works in any. */
export const FAST_NUMBER_PRINTING: readonly Edit[] = [
  [
    /do \{\s*\*z = y;.*?\} while \(y\);/s,
    'double narrow = y; if (narrow == y) { double y = narrow; $& } else $&',
  ],
  [/long double round = 2\/LDBL_EPSILON;\s*long double small;/, 'double round = 2 / DBL_EPSILON, small;'],
]

/**
 * Puts a free list for each small size in front of emmalloc, which splits and merges blocks on every call. A block of class n takes
 * at least 16 n bytes with its header. The lists are emptied before the heap grows, so their blocks remain available for other sizes.
 */
export const MALLOC_FREE_LISTS: readonly Edit[] = [
  [
    'static void *allocate_memory(',
    `enum { CLASSES = 64, CLASS_BYTES = 16 };
    static void *free_lists[CLASSES];
    __attribute__((noinline)) static void emmalloc_free(void *);

    __attribute__((noinline)) static bool flush_free_lists(void) {
      bool has_freed = false;
      #pragma nounroll
      for (int class = 0; class < CLASSES; class++) {
        for (void **block; (block = free_lists[class]); has_freed = true) {
          free_lists[class] = *block;
          emmalloc_free(block);
        }
      }
      return has_freed;
    }
    $&`,
  ],
  ['claim_more_memory(numBytesToClaim)', 'flush_free_lists() || $&'],
  [
    /void \*emmalloc_memalign\(.*\s*\{/,
    `$&
    if (alignment == MALLOC_ALIGNMENT && size <= (CLASSES - 1) * CLASS_BYTES - REGION_HEADER_SIZE) {
      size_t class = (size + REGION_HEADER_SIZE + CLASS_BYTES - 1) / CLASS_BYTES;
      void **block = free_lists[class];
      if (block) {
        free_lists[class] = *block;
        return block;
      }
      size = class * CLASS_BYTES - REGION_HEADER_SIZE;
    }`,
  ],
  [
    /EMMALLOC_EXPORT free\(void \*ptr\)\s*\{/,
    `$&
    if (!ptr) return;
    size_t class = ((size_t *)ptr)[-1] / CLASS_BYTES;
    if (class < CLASSES) {
      *(void **)ptr = free_lists[class];
      free_lists[class] = ptr;
      return;
    }`,
  ],
]
