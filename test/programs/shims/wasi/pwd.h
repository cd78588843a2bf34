/* WASI has no user accounts. SQLite's shell asks for the home directory. */
#pragma once

struct passwd {
  char *pw_dir;
};

#define getuid() 1
#define getpwuid(uid) 0
