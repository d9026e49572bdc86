// Polls its input in a loop, and prints the time at which a line arrives. The argument says what else a round does.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/select.h>
#include <time.h>
#include <unistd.h>

static long millis(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static int has_input(int reads) {
    char byte;
    if (reads) return read(0, &byte, 1) > 0;
    fd_set files;
    FD_ZERO(&files);
    FD_SET(0, &files);
    return select(1, &files, NULL, NULL, &(struct timeval){0, 0});
}

int main(int count, char **arguments) {
    long began = millis();
    while (strstr(arguments[1], "alone")) millis();
    fcntl(0, F_SETFL, O_NONBLOCK);
    do {
        long rounds = 0;
        for (; !has_input(strstr(arguments[1], "read") != NULL); rounds++) {
            if (strstr(arguments[1], "clock")) millis();
            if (strstr(arguments[1], "sleep")) usleep(1000);
        }
        printf("%ld %ld\n", millis() - began, rounds);
        fflush(stdout);
    } while (strstr(arguments[1], "for ever"));
    return 0;
}
