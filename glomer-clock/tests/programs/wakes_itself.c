// A thread wakes itself through a pipe, until another one has watched the clock for 300 ms.
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static volatile int is_over;

static long millis(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void *watch(void *nothing) {
    for (long end = millis() + 300; millis() < end;) {}
    is_over = 1;
    return nothing;
}

int main(void) {
    int ends[2];
    char byte;
    pthread_t thread;
    if (pipe(ends) != 0) return 1;
    pthread_create(&thread, NULL, watch, NULL);
    while (!is_over) {
        if (write(ends[1], "x", 1) != 1) return 1;
        poll(&(struct pollfd){ends[0], POLLIN}, 1, -1);
        if (read(ends[0], &byte, 1) != 1) return 1;
    }
    puts("done");
    return 0;
}
