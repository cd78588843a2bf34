// Calls a main function with three parameters. wasi-libc can call only those with none or two.
extern char **environ;
int main(int, char **, char **);

int __main_argc_argv(int argc, char **argv) { return main(argc, argv, environ); }
