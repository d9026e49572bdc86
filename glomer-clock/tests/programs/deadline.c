// Threads poll a flag and read the clock, while another one waits for input. The argument is their number.
// Prints the time at which the last of them saw the flag.
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static atomic_int has_input;

static long millis(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void *spin(void *unused) {
    while (!has_input) millis();
    return unused;
}

int main(int count, char **arguments) {
    long began = millis();
    pthread_t threads[100];
    int spinning = atoi(arguments[1]);
    for (int index = 0; index < spinning; index++) pthread_create(&threads[index], NULL, spin, NULL);
    char byte;
    has_input = read(0, &byte, 1);
    for (int index = 0; index < spinning; index++) pthread_join(threads[index], NULL);
    printf("%ld", millis() - began);
    return 0;
}
