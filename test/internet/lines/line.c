/* A home's internet line: forwards frames between two taps with a rate, a drop-tail queue, delay and loss.
 * Usage: line HOME-TAP NET-TAP
 * It reads settings (NAME=NUMBER, see LineSettings in line.ts) from stdin, and prints its byte counters ten times a second.
 * It ends when stdin closes or a tap disappears. */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <math.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

enum { UP, DOWN, RTT, QUEUE, LOSS, STALL, EVERY, CUT, PERIODIC, SETTINGS };
static const char *names[] = { "up", "down", "rtt", "queue", "loss", "stall", "every", "cut", "periodic" };
static double set[SETTINGS] = { 1000, 1000, 0, 100, 0, 0, 30, 0, 0 };

typedef struct Frame { struct Frame *next; double due; int size; unsigned char bytes[]; } Frame;
typedef struct { int from, to; Frame *first, *last; double busyUntil; long bytes, udpBytes, framesByFlow[65536]; } Direction;
static Direction directions[2];
static double start;

static double now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec + t.tv_nsec / 1e9 - start;
}

static int openTap(const char *name) {
  struct ifreq request = { .ifr_flags = IFF_TAP | IFF_NO_PI };
  int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  if (fd < 0 || ioctl(fd, TUNSETIFF, &request) < 0) perror(name), exit(1);
  return fd;
}

/* The line's own clock stands still during a stall, which fills the end of each period. Frames then wait in the queue. */
static double toLineTime(double t) {
  double open = set[EVERY] - set[STALL];
  return floor(t / set[EVERY]) * open + fmin(fmod(t, set[EVERY]), open);
}
static double toRealTime(double t) { return t + floor(t / (set[EVERY] - set[STALL])) * set[STALL]; }

static int protocolOf(const unsigned char *b) { return b[12] == 0x86 ? b[20] : b[23]; }
/* ARP, neighbor discovery and multicast belong to the bridge and would not cross a real line. They pass at once, uncounted. */
static int isLinkLocal(const unsigned char *b) { return b[0] & 1 || b[13] == 6 || (protocolOf(b) == 58 && b[54] >= 130); }

/* Periodic loss counts each flow's frames separately. As with random loss, other traffic then does not change a flow's losses. */
static int isLost(Direction *d, const unsigned char *b) {
  if (!set[PERIODIC]) return drand48() * 100 < set[LOSS];
  const unsigned char *ports = b + (b[12] == 0x86 ? 54 : 34);
  return fmod(++d->framesByFlow[(ports[0] ^ ports[2]) << 8 | (ports[1] ^ ports[3])] * set[LOSS], 100) < set[LOSS];
}

static void receive(Direction *d, double mbps) {
  unsigned char b[2048];
  for (int count = 0; count < 256; count++) {
    int size = read(d->from, b, sizeof b);
    if (size < 0 && errno != EAGAIN) exit(0);
    if (size < 0) return;
    if (isLinkLocal(b)) { (void)!write(d->to, b, size); continue; }
    double t = toLineTime(now()), sent = fmax(t, d->busyUntil) + size * 8 / (mbps * 1e6);
    if (set[CUT] || sent - t > set[QUEUE] / 1e3 || isLost(d, b)) continue;
    Frame *f = malloc(sizeof *f + size);
    *f = (Frame){ NULL, toRealTime(sent) + set[RTT] / 2e3, size };
    memcpy(f->bytes, b, size);
    d->busyUntil = sent;
    *(d->first ? &d->last->next : &d->first) = f;
    d->last = f;
  }
}

static void deliver(Direction *d) {
  for (Frame *f; (f = d->first) && f->due <= now(); free(f)) {
    (void)!write(d->to, f->bytes, f->size);
    d->bytes += f->size;
    if (protocolOf(f->bytes) == 17) d->udpBytes += f->size;
    d->first = f->next;
  }
}

static void configure(int fd) {
  char text[1024] = { 0 }, name[16];
  double value, before = toLineTime(now());
  if (read(fd, text, sizeof text - 1) <= 0) exit(0);
  for (char *word = strtok(text, " \n"); word; word = strtok(NULL, " \n"))
    if (sscanf(word, "%15[a-z]=%lf", name, &value) == 2)
      for (int i = 0; i < SETTINGS; i++) if (!strcmp(name, names[i])) set[i] = value;
  for (int i = 0; i < 2; i++) directions[i].busyUntil += toLineTime(now()) - before;
}

int main(int count, char **args) {
  if (count != 3) return 2;
  char text[128];
  int home = openTap(args[1]), net = openTap(args[2]);
  Direction *up = &directions[UP], *down = &directions[DOWN];
  up->from = down->to = home;
  up->to = down->from = net;
  fcntl(STDOUT_FILENO, F_SETFL, O_NONBLOCK);
  /* Keeps the timing exact on a busy machine, where that is permitted. */
  sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){ 1 });
  srand48(getpid());
  start = now();
  for (double reportAt = 0;;) {
    double next = reportAt;
    for (int i = 0; i < 2; i++) if (directions[i].first) next = fmin(next, directions[i].first->due);
    struct pollfd fds[] = { { home, POLLIN }, { net, POLLIN }, { STDIN_FILENO, POLLIN } };
    poll(fds, 3, fmax(1, ceil((next - now()) * 1e3)));
    if (fds[2].revents) configure(STDIN_FILENO);
    for (int i = 0; i < 2; i++) {
      if (fds[i].revents) receive(&directions[i], set[i]);
      deliver(&directions[i]);
    }
    if (now() < reportAt) continue;
    reportAt = now() + 0.1;
    int size = sprintf(text, "%ld %ld %ld\n", up->bytes, down->bytes, up->udpBytes + down->udpBytes);
    (void)!write(STDOUT_FILENO, text, size);
  }
}
