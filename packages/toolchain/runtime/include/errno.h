#pragma once
#include_next <errno.h>

#pragma clang deprecated(EDOM, "in a task, math functions do not set errno; test their result with isnan or isinf")
