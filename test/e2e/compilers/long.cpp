// As long.c, for what only C++ has.
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <numeric>
#include <sstream>
#include <string>

using count_t = long;
volatile long top = 2147483647;
volatile int64_t large = 10000000000;

long stops_stol() { return std::stol("3000000000"); }
long stops_stream() { long a = 0; std::istringstream in("3000000000"); in >> a; return a; }
long stops_static_cast() { return static_cast<long>(large * 2); }
long stops_cast() { return (count_t)large; }
long stops_function_cast() { return long(large); }
long stops_size() { count_t a = top; a += std::string("abc").size(); return a; }
long stops_catch() { try { throw 1; } catch (int one) { return top + one; } }
long stops_accumulate() { long values[] = {top, top}; return std::accumulate(values, values + 2, 0L); }
long stops_accumulate_unsigned() { unsigned long values[] = {4000000000, 1000000000}; return std::accumulate(values, values + 2, 0UL) / 10; }

#define SHOW(value) printf("%s = %lld\n", #value, (long long)(value))

void right() {
  long a = 0, b = 1, c = 2;
  std::istringstream in("-2147483648 x");
  in >> a >> b >> c;
  long missing = std::string("abc").find('x');
  long narrowed = static_cast<long>(1 + static_cast<int>(large));
  SHOW(a); SHOW(b); SHOW(c); SHOW(in.fail()); SHOW(missing); SHOW(narrowed);
  try {
    SHOW(std::stol("12"));
    std::stol("99999999999999999999");
  } catch (const std::out_of_range &) {
    long tenth = (long)(large / 10) + std::stol("1");
    SHOW(tenth);
  }
}

int main(int, char **args) {
#define CASE(name) if (!strcmp(args[1], #name)) SHOW(name());
  CASES
  if (!strcmp(args[1], "right")) right();
}
