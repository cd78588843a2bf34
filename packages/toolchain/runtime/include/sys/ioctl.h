#pragma once
#include_next <sys/ioctl.h>

/* Programs that ask for the terminal's size compile. The request fails, because a task has no terminal. */
#define TIOCGWINSZ 0x5413
