// The process of a pod's sandbox. It holds the pod's namespaces open, and reaps orphans until it is stopped.
#include <signal.h>
#include <stddef.h>
#include <sys/wait.h>

int main(void) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGCHLD);
  sigprocmask(SIG_BLOCK, &signals, NULL);
  int received;
  while (sigwait(&signals, &received) == 0 && received == SIGCHLD)
    while (waitpid(-1, NULL, WNOHANG) > 0) continue;
  return 0;
}
