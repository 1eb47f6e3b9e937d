/*
 * Two ways to make a part of a process slow or still.
 *
 * As a library (LD_PRELOAD): while the file that SLOW_DISK names is there, every sync takes SLOW_DISK_MS
 * longer, or 200. If that file holds the name of a folder, only those below it do.
 * As a program, `hangs THREAD`: that one thread stands still, as under a debugger, until its process has ended.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static int is_slow(int descriptor) {
  const char *name = getenv("SLOW_DISK");
  int flag = name == NULL ? -1 : open(name, O_RDONLY | O_CLOEXEC);
  if (flag < 0) return 0;
  char folder[4096], link[64], path[4096];
  ssize_t length = read(flag, folder, sizeof folder);
  close(flag);
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  return length <= 0 || (readlink(link, path, sizeof path) >= length && memcmp(path, folder, length) == 0);
}

static int slowly(long call, int descriptor) {
  const char *delay_ms = getenv("SLOW_DISK_MS");
  if (is_slow(descriptor)) usleep((delay_ms == NULL ? 200 : atoi(delay_ms)) * 1000);
  return (int)syscall(call, descriptor);
}

int fsync(int descriptor) { return slowly(SYS_fsync, descriptor); }

int fdatasync(int descriptor) { return slowly(SYS_fdatasync, descriptor); }

int main(int count, char **words) {
  pid_t thread = count == 2 ? atoi(words[1]) : 0;
  if (ptrace(PTRACE_SEIZE, thread, 0, 0) != 0 || ptrace(PTRACE_INTERRUPT, thread, 0, 0) != 0) {
    perror("Cannot hold the thread");
    return 1;
  }
  int status;
  while (waitpid(thread, &status, __WALL) == thread && WIFSTOPPED(status)) continue;
  return 0;
}
