// Performs the operations on its standard input, which scenario.ts draws, and prints what each has found.
#include <algorithm>
#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <chrono>
#include <ctime>
#include <dirent.h>
#include <fcntl.h>
#include <fstream>
#include <iostream>
#include <string>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <vector>

using std::cin, std::cout, std::string;

static string next() {
  string word;
  cin >> word;
  return word;
}

static string next_path() {
  string path = next();
  return path[0] == '~' ? getenv("HOME") + path.substr(1) : path;
}

static void use_stream(const string &mode, const string &path) {
  FILE *file = fopen(path.c_str(), mode.c_str());
  if (!file) return (void)(cout << strerror(errno));
  if (mode != "r") fputs("new", file);
  if (mode != "a" && mode != "w") {
    char text[100] = "";
    rewind(file);
    cout << fread(text, 1, 99, file) << ' ' << text;
  }
  fclose(file);
}

static void use_descriptor(int flags, const string &path) {
  int fd = open(path.c_str(), flags, 0644);
  if (fd < 0) return (void)(cout << strerror(errno));
  struct stat about;
  fstat(fd, &about);
  cout << about.st_size << ' ' << pwrite(fd, "X", 1, 1);
  close(fd);
}

static void use_fstream(std::ios::openmode mode, const string &path) {
  std::fstream file(path, mode);
  string word;
  file >> word;
  file.clear();
  file.seekp(0, std::ios::end);
  file << "more";
  cout << word << ' ' << file.good();
}

static void map(bool is_shared, const string &path) {
  int fd = open(path.c_str(), O_RDWR);
  off_t size = lseek(fd, 0, SEEK_END);
  if (size <= 0) return;
  char *bytes = (char *)mmap(nullptr, size, PROT_READ | PROT_WRITE, is_shared ? MAP_SHARED : MAP_PRIVATE, fd, 0);
  if (bytes == MAP_FAILED) exit(1);
  bytes[0] = 'M';
  cout << string(bytes, size);
  munmap(bytes, size);
  close(fd);
}

static void list(const string &path) {
  DIR *folder = opendir(path.c_str());
  if (!folder) return (void)(cout << strerror(errno));
  std::vector<string> names;
  while (dirent *entry = readdir(folder))
    if (entry->d_name[0] != '.') names.push_back(entry->d_name);
  closedir(folder);
  std::sort(names.begin(), names.end());
  for (const string &name : names) cout << name << ' ';
}

/** The times of the files that were written today are too close to have an order. */
static time_t modified(const string &path) {
  struct stat about;
  if (stat(path.c_str(), &about)) return -1;
  return about.st_mtime > time(nullptr) - 86400 ? 0 : about.st_mtime;
}

static void print_date(const tm &date) {
  char text[100];
  strftime(text, sizeof text, "%F %T %a %j %Z %z %s", &date);
  cout << text << ' ' << date.tm_isdst;
}

static void perform(const string &name) {
  if (name == "fopen") {
    string mode = next();
    use_stream(mode, next_path());
  } else if (name == "update") use_descriptor(O_CREAT | O_RDWR, next_path());
  else if (name == "create") use_descriptor(O_CREAT | O_EXCL | O_WRONLY, next_path());
  else if (name == "fstream") use_fstream(std::ios::in | std::ios::out, next_path());
  else if (name == "append") use_fstream(std::ios::in | std::ios::app, next_path());
  else if (name == "map" || name == "share") map(name == "share", next_path());
  else if (name == "list") list(next_path());
  else if (name == "exists") cout << access(next_path().c_str(), F_OK);
  else if (name == "truncate") cout << truncate(next_path().c_str(), 2);
  else if (name == "modified") cout << modified(next_path());
  else if (name == "mkdir") mkdir(next_path().c_str(), 0755);
  else if (name == "remove") remove(next_path().c_str());
  else if (name == "rename") {
    string from = next_path();
    cout << rename(from.c_str(), next_path().c_str());
  } else if (name == "getenv") cout << (getenv(next().c_str()) ?: "unset");
  else if (name == "unsetenv") unsetenv(next().c_str());
  else if (name == "setlocale") setlocale(LC_ALL, "");
  else if (name == "tzset") {
    setenv("TZ", next().c_str(), 1);
    tzset();
    cout << tzname[0] << ' ' << timezone;
  } else if (name == "localtime") {
    time_t time = std::stoll(next());
    print_date(*localtime(&time));
  } else if (name == "mktime") {
    tm date{};
    cin >> date.tm_year >> date.tm_mon >> date.tm_mday >> date.tm_hour >> date.tm_min >> date.tm_isdst;
    cout << mktime(&date) << ' ';
    print_date(date);
  } else if (name == "rand") {
    int seed = std::stoi(next());
    srand(seed);
    srand48(seed);
    for (int i = 0; i < 3; i++) cout << rand() << ' ' << random() << ' ' << lrand48() << ' ';
  } else if (name == "now") cout << time(nullptr);
  else if (name == "clock-seed") srand(time(nullptr)), cout << rand();
  else if (name == "timer-seed") cout << std::chrono::steady_clock::now().time_since_epoch().count();
  else if (name == "pid-seed") cout << getpid();
  else if (name == "entropy") {
    unsigned long long number;
    getentropy(&number, sizeof number);
    cout << number;
  } else if (name == "exit") exit(std::stoi(next()));
  else abort();
}

int main() {
  for (string name; cin >> name; cout << std::endl) {
    cout << name << ' ';
    perform(name);
  }
}
