// Polls 200 mailboxes, which takes about 10,000 instructions a round. A second thread that polls fills them.
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define BOXES 200

static volatile int boxes[BOXES], is_due;
static long counted;

static void *sleeps(void *arg) {
    for (int round = 0; round < 2; round++) {
        usleep(100000);
        is_due = 1;
    }
    return arg;
}

static void *fills(void *arg) {
    for (int round = 0; round < 2; round++) {
        while (!is_due) {}
        is_due = 0;
        boxes[0] = boxes[BOXES / 2] = boxes[BOXES - 1] = 1;
    }
    return arg;
}

// The C library copies with the registers for floating-point numbers.
static int take(int box) {
    static volatile size_t size = 64;
    char from[64] = {0}, to[64];
    memcpy(to, from, size);
    return boxes[box] && boxes[box]--;
}

// Only the counter differs between two calls, and no register keeps it.
static int counts_on(void) {
    for (int box = 0; box < BOXES; box++) take(box);
    return ++counted < 30000;
}

int main(void) {
    pthread_t thread;
    setvbuf(stdout, NULL, _IOLBF, 0);
    pthread_create(&thread, NULL, sleeps, NULL);
    pthread_create(&thread, NULL, fills, NULL);
    int taken = 0, is_child = 0, status;
    while (taken < 6 || is_child) {
        for (int box = 0; box < BOXES; box++) {
            if (!take(box)) continue;
            if (is_child && box == 0) return 7;
            if (is_child) continue;
            taken++;
            printf("box %d\n", box);
            // The child goes on in the same loop, and must not inherit a breakpoint.
            if (taken == 4 && !(is_child = fork() == 0)) {
                wait(&status);
                printf("child %d\n", WEXITSTATUS(status));
            }
        }
        if (is_child) boxes[0] = 1;
    }
    while (counts_on()) {}
    printf("counted %ld\n", counted);
    return 0;
}
