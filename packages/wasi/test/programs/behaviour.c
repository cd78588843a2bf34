// Exercises common file operations and prints their results, which must be the same natively and as a task.
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static void say(const char *what, long result) {
  printf("%s: %ld %s\n", what, result, result < 0 ? strerror(errno) : "ok");
}

static int by_name(const void *a, const void *b) { return strcmp(*(char **)a, *(char **)b); }

static void list(const char *path) {
  char *names[100];
  int count = 0;
  DIR *folder = opendir(path);
  if (!folder) return say(path, -1);
  for (struct dirent *entry; (entry = readdir(folder)) && count < 100;) names[count++] = strdup(entry->d_name);
  closedir(folder);
  qsort(names, count, sizeof *names, by_name);
  printf("%s:", path);
  for (int i = 0; i < count; i++) printf(" %s", names[i]);
  printf("\n");
}

static void show(const char *path) {
  struct stat about;
  if (stat(path, &about) < 0) return say(path, -1);
  printf("%s: %s of %ld bytes\n", path, S_ISDIR(about.st_mode) ? "folder" : "file",
         S_ISDIR(about.st_mode) ? 0L : (long)about.st_size);
}

/** Has a megabyte of local variables. */
static double largest(double first) {
  double many[131072];
  for (int i = 0; i < 131072; i++) many[i] = first + i % 1000;
  double most = 0;
  for (int i = 0; i < 131072; i++) most = many[i] > most ? many[i] : most;
  return most;
}

int main(int argc, char **argv) {
  char text[256];
  for (int i = 1; i < argc; i++) printf("argument %d: %s\n", i, argv[i]);

  // Standard input, line by line and back to its beginning.
  int lines = 0;
  while (fgets(text, sizeof text, stdin)) lines++;
  say("lines", lines);
  rewind(stdin);
  printf("first again: %s", fgets(text, sizeof text, stdin));

  // Input files.
  list(".");
  list("data");
  show("data/numbers.txt");
  FILE *numbers = fopen("data/numbers.txt", "r");
  double sum = 0, number;
  while (fscanf(numbers, "%lf", &number) == 1) sum += number;
  printf("sum: %.17g\n", sum);
  fseek(numbers, -4, SEEK_END);
  say("near the end", fread(text, 1, 100, numbers));
  fclose(numbers);
  say("missing", open("data/none.txt", O_RDONLY));
  say("a file as a folder", open("data/numbers.txt/x", O_RDONLY));
  say("a folder to write", open("data", O_WRONLY));

  // Files that the program creates.
  say("mkdir", mkdir("made", 0755));
  say("mkdir twice", mkdir("made", 0755));
  int file = open("made/a.bin", O_RDWR | O_CREAT | O_EXCL, 0644);
  say("create", file >= 0 ? 0 : -1);
  say("create twice", open("made/a.bin", O_RDWR | O_CREAT | O_EXCL, 0644));
  for (int i = 0; i < 5000; i++) write(file, &i, sizeof i);
  say("end", lseek(file, 0, SEEK_END));
  say("past the end", lseek(file, 10, SEEK_CUR));
  say("write after a gap", write(file, "end", 3));
  say("pread", pread(file, text, 8, 19996));
  int word;
  memcpy(&word, text, 4);
  say("last number", word);
  say("gap", text[5]);
  say("truncate", ftruncate(file, 100));
  say("grow", ftruncate(file, 300));
  close(file);
  show("made/a.bin");
  FILE *log = fopen("made/log.txt", "a");
  fputs("one\n", log);
  fclose(log);
  log = fopen("made/log.txt", "a+");
  fputs("two\n", log);
  rewind(log);
  while (fgets(text, sizeof text, log)) fputs(text, stdout);
  fclose(log);
  say("rename", rename("made/log.txt", "made/b.txt"));
  say("rename over", rename("made/b.txt", "made/a.bin"));
  show("made/a.bin");
  show("made/../made/./a.bin");
  say("rmdir", rmdir("made"));
  list("made");
  log = fopen("gone.txt", "w+");
  say("unlink", unlink("gone.txt"));
  fputs("still open", log);
  rewind(log);
  printf("%s\n", fgets(text, sizeof text, log));
  fclose(log);
  show("gone.txt");
  FILE *result = fopen("result.txt", "w");
  fprintf(result, "%.17g", sum);
  fclose(result);

  // Files that are removed while they are listed, and a wait.
  mkdir("many", 0755);
  for (int i = 0; i < 300; i++) {
    snprintf(text, sizeof text, "many/file-%d", i);
    close(open(text, O_WRONLY | O_CREAT, 0644));
  }
  DIR *many = opendir("many");
  int removed = 0;
  for (struct dirent *entry; (entry = readdir(many));) {
    snprintf(text, sizeof text, "many/%s", entry->d_name);
    if (unlink(text) == 0) removed++;
  }
  closedir(many);
  say("removed", removed);
  say("rmdir", rmdir("many"));
  say("sleep", nanosleep(&(struct timespec){.tv_nsec = 1000}, NULL));

  // Links and file times.
  struct stat about;
  say("link", link("result.txt", "made/hard"));
  say("link twice", link("result.txt", "made/hard"));
  say("symlink", symlink("../data", "made/soft"));
  show("made/soft/numbers.txt");
  show("made/soft/../result.txt");
  say("readlink", readlink("made/soft", text, 4));
  say("is a link", lstat("made/soft", &about) == 0 && S_ISLNK(about.st_mode));
  say("no follow", open("made/soft", O_RDONLY | O_NOFOLLOW) < 0 && errno == ELOOP);
  say("loop", symlink("loop", "loop") == 0 && open("loop", O_RDONLY) < 0 && errno == ELOOP);
  say("unlink a link", unlink("made/soft") + unlink("loop"));
  say("file over folder", rename("result.txt", "made"));
  say("folder into itself", rename("made", "made/inner"));
  say("set times", utimensat(AT_FDCWD, "made/hard", (struct timespec[]){{1, 2}, {3, 4}}, 0));
  stat("result.txt", &about);
  printf("%d links, times %d %d\n", (int)about.st_nlink, (int)about.st_atime, (int)about.st_mtim.tv_nsec);
  truncate("result.txt", 3);
  say("modified", stat("made/hard", &about) == 0 && about.st_mtime > 3);

  // Memory growth while in-memory files exist.
  char *large[40];
  for (int i = 0; i < 40; i++) memset(large[i] = malloc(300000), i, 300000);
  long total = 0;
  for (int i = 0; i < 40; i++) total += large[i][i * 7000];
  say("memory", total);
  // Earlier output is still buffered.
  printf("of many: %g\n", largest(sum));
  show("made/a.bin");
  fprintf(stderr, "to standard error\n");
  printf("%s\n", getenv("GREETING"));
  fflush(stdout);
  exit(argc);
}
