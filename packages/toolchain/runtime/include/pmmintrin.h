#include <askee-sse.h>
