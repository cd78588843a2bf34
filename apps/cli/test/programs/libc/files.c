#include "show.h"
#include <dirent.h>
#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

int main(void) {
  char text[64] = "", *line = NULL;
  size_t size;
  struct stat status;
  INT(mkdir("folder", 0755));
  INT(mkdir("folder", 0755));
  INT(chdir("folder"));
  INT(!fopen("missing", "r"));
  INT(!fopen("", "r"));
  INT(!fopen(".", "w"));
  INT(!fopen("a", "z"));
  FILE *file = fopen("a", "w+");
  INT(fputs("one\ntwo\nthree", file));
  INT(puts("text"));
  INT(ftell(file));
  INT(fseek(file, -99, SEEK_CUR));
  rewind(file);
  INT(getline(&line, &size, file));
  // C demands a seek between reading and writing, but glibc does not.
  INT(fputc('T', file));
  TEXT(fgets(text, sizeof text, file));
  INT(ungetc('x', file));
  INT(fread(text, 4, 9, file));
  INT(feof(file));
  rewind(file);
  TEXT(fread(text, 1, 63, file), text);
  INT(fclose(file));
  file = fopen("a", "a");
  INT(ftell(file));
  INT(fgetc(file));
  INT(ferror(file));
  fclose(file);
  file = fopen("a", "a+");
  INT(fgetc(file));
  fclose(file);
  file = fopen("a", "rw");
  INT(fputc('x', file));
  INT(fgetc(file));
  INT(fflush(file));
  INT(fgetc(file));
  INT(!fopen("a", "wx"));
  INT(!fopen("a/b", "r"));
  INT(fgetc(fopen(".", "r")));
  INT(stat("a", &status), status.st_size);
  INT(S_ISREG(status.st_mode));
  INT(status.st_mode & (S_IRUSR | S_IWUSR));
  INT(status.st_blksize > 0);
  INT(fstat(fileno(file), &status), status.st_mode & S_IRUSR);
  INT(lstat(".", &status), status.st_mode & S_IRWXU);
  INT(access("a", R_OK | W_OK));
  INT(truncate("a", 2));
  INT(rename("a", "b"));
  INT(rename("a", "b"));
  INT(read(open("b", 0), text, 9));
  INT(write(open("b", 1), "x", 1));
  INT(read(open("b", 2), text, 9));
  INT(close(99));
  INT(isatty(1));
  glob_t found;
  glob("*", 0, NULL, &found);
  TEXT(found.gl_pathv[0]);
  struct dirent **entries;
  INT(scandir(".", &entries, NULL, alphasort));
  line = realpath("b", NULL);
  TEXT(strstr(line, "/folder"));
  INT(chdir(".."));
  INT(rmdir("folder"));
  INT(unlink("folder"));
  INT(remove("folder/b"));
  INT(rmdir("folder"));
  file = open_memstream(&line, &size);
  TEXT(fprintf(file, "%d", 42), fclose(file), line);
  TEXT(fgets(text, 9, fmemopen("ab\ncd", 5, "r")));
  INT(BUFSIZ);
  INT(FILENAME_MAX);

  int errors[] = {0, EPERM, ENOENT, ESRCH, EINTR, EIO, ENXIO, E2BIG, ENOEXEC, EBADF, ECHILD, EAGAIN, ENOMEM, EACCES, EFAULT, EBUSY,
                  EEXIST, EXDEV, ENODEV, ENOTDIR, EISDIR, EINVAL, ENFILE, EMFILE, ENOTTY, EFBIG, ENOSPC, ESPIPE, EROFS, EMLINK, EPIPE,
                  EDOM, ERANGE, EDEADLK, ENAMETOOLONG, ENOSYS, ENOTEMPTY, ELOOP, EOVERFLOW, EILSEQ, ENOTSUP, ETIMEDOUT, -1, 999};
  for (int i = 0; i < COUNT(errors); i++) {
    errno = errors[i];
    printf("%m, %s\n", strerror(errno));
  }
  INT(gethostname(text, sizeof text));
  INT(stat("", &status));
}
