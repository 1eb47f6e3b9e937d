/*
 * Two ways to make a part of a process slow or still, for tests/machines.
 *
 * As a library (LD_PRELOAD): while the file that SLOW_DISK names is there, every sync takes 200 ms longer.
 * As a program, `hangs THREAD`: that one thread stands still, as under a debugger, until its process has ended.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static int slowly(long call, int descriptor) {
  const char *flag = getenv("SLOW_DISK");
  if (flag != NULL && access(flag, F_OK) == 0) usleep(200 * 1000);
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
