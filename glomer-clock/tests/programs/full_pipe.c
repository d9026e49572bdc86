// A thread leaves a waiting loop, whose instructions the tracer runs one at a time, and at once writes more than
// its output pipe holds.
#include <pthread.h>
#include <string.h>
#include <unistd.h>

static volatile int done;
static char text[1 << 20];

static void *sleeps(void *arg) {
    usleep(20000);
    done = 1;
    return arg;
}

int main(void) {
    pthread_t thread;
    memset(text, 'x', sizeof text);
    // The first call resolves the symbol, which takes many instructions.
    if (write(1, text, 0) < 0) return 1;
    pthread_create(&thread, NULL, sleeps, NULL);
    while (!done) {}
    for (size_t written = 0; written < sizeof text;) {
        ssize_t count = write(1, text + written, sizeof text - written);
        if (count < 0) return 1;
        written += count;
    }
    return 0;
}
