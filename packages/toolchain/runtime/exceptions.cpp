// WebAssembly cannot tell whether an exception will be caught. These handlers report one that was not.
#include <exception>

extern "C" int __real___main_void();

extern "C" int __wrap___main_void() try {
  return __real___main_void();
} catch (...) {
  std::terminate();
}

extern "C" void *__askee_call_thread(void *(*start)(void *), void *argument) try {
  return start(argument);
} catch (...) {
  std::terminate();
}
