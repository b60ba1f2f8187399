/* A set of numbers in a log. Before each sync it waits 2 ms, until an absolute deadline of the clock in its third argument. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static char elements[1 << 20];

static void wait_for_group(clockid_t clock) {
  struct timespec deadline;
  clock_gettime(clock, &deadline);
  deadline.tv_nsec += 2000000;
  deadline.tv_sec += deadline.tv_nsec / 1000000000;
  deadline.tv_nsec %= 1000000000;
  int error;
  do error = clock_nanosleep(clock, TIMER_ABSTIME, &deadline, NULL);
  while (error == EINTR);
  if (error == 0) return;
  fprintf(stderr, "clock_nanosleep: %s\n", strerror(error));
  exit(1);
}

int main(int count, char **arguments) {
  if (count != 4) return 2;
  clockid_t clock = strcmp(arguments[3], "wall") == 0 ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  signal(SIGPIPE, SIG_IGN);
  int log = open("log", O_RDWR | O_CREAT | O_APPEND, 0644);
  if (log < 0 || fsync(log) != 0 || fsync(open(".", O_RDONLY)) != 0) return 1;

  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(arguments[2]))};
  inet_pton(AF_INET, arguments[1], &address.sin_addr);
  int server = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(server, (struct sockaddr *)&address, sizeof address) != 0 || listen(server, 128) != 0) return 1;

  for (;;) {
    int client = accept(server, NULL, NULL), value;
    char request[2048] = {0};
    if (read(client, request, sizeof request - 1) > 0) {
      if (sscanf(request, "GET /add/%d", &value) == 1) {
        if (dprintf(log, "%15d,", value) != 16) return 1;
        wait_for_group(clock);
        if (fsync(log) != 0) return 1;
      }
      int length = pread(log, elements, sizeof elements, 0);
      dprintf(client, "HTTP/1.0 200 OK\r\nConnection: close\r\n\r\n[%.*s]", length > 0 ? length - 1 : 0, elements);
    }
    close(client);
  }
}
