// Two threads compute for 400 ms of processor time each. While one does, the other could run.
#define _GNU_SOURCE
#include <pthread.h>
#include <stdio.h>
#include <sys/resource.h>

static void *compute(void *nothing) {
    struct rusage used;
    do {
        for (volatile long step = 0; step < 1000000; step++) {}
        getrusage(RUSAGE_THREAD, &used);
    } while (used.ru_utime.tv_sec == 0 && used.ru_utime.tv_usec < 400000);
    return nothing;
}

int main(void) {
    pthread_t thread;
    pthread_create(&thread, NULL, compute, NULL);
    compute(NULL);
    pthread_join(thread, NULL);
    puts("done");
    return 0;
}
