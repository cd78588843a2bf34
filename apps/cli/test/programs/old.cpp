// Constructs that g++ accepts, at most with a warning.
#include <bits/stdc++.h>
#include <xmmintrin.h>

struct Half : std::unary_function<int, int> {};

int main(int argc, char **) {
  _mm_setcsr(_mm_getcsr() | _MM_FLUSH_ZERO_ON);
  register int count = argc;
  char narrowed[] = {count, 2};
  std::auto_ptr<int> owned(new int(std::bind2nd(std::plus<int>(), 2)(*narrowed)));
  printf("%"PRIu64"\n", (uint64_t)*owned);
  std::normal_distribution<double> normal;
  std::random_shuffle(narrowed, narrowed + 2);
}
