// Linked first, this loads `main` from an archive. libc's weak definition would otherwise take its place.
int __main_argc_argv(int, char **);

int (*const __askee_main_reference)(int, char **) = __main_argc_argv;
