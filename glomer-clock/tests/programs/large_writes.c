// Writes more than the output pipe holds, with single calls, and then through a pipe of its own.
#include <pthread.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

static char text[1 << 20];
static int ends[2];

static void *reads(void *arg) {
    static char part[1 << 16];
    for (size_t total = 0; total < sizeof text;) {
        ssize_t count = read(ends[0], part, sizeof part);
        if (count <= 0) _exit(5);
        total += count;
    }
    return arg;
}

int main(void) {
    memset(text, 'x', sizeof text);
    if (write(1, "a", 1) != 1 || write(1, text, sizeof text) != sizeof text) return 1;
    struct iovec parts[] = {{"b", 1}, {NULL, 0}, {text, sizeof text}};
    if (writev(1, parts, 3) != 1 + sizeof text) return 2;
    if (write(1, "c", 1) != 1 || write(dup(1), text, sizeof text) != sizeof text) return 3;

    pthread_t thread;
    if (pipe(ends) != 0) return 4;
    pthread_create(&thread, NULL, reads, NULL);
    for (size_t written = 0; written < sizeof text;) {
        ssize_t count = write(ends[1], text, sizeof text - written < 8192 ? sizeof text - written : 8192);
        if (count < 0) return 4;
        written += count;
    }
    pthread_join(thread, NULL);
    return 0;
}
