/* Changes files in the current folder in many ways. With an argument, threads print in an order of the seed's. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

static void *take_turns(void *name) {
    int file = open(name, O_WRONLY | O_CREAT, 0600);
    for (int round = 0; round < 10; round++) {
        write(file, name, 1);
        fsync(file);
        write(1, name, 1);
        sched_yield();
    }
    return NULL;
}

int main(int count, char **arguments) {
    if (count > 1) {
        pthread_t other;
        pthread_create(&other, NULL, take_turns, "x");
        take_turns("y");
        return pthread_join(other, NULL);
    }
    mkdir("d", 0700);
    int folder = open("d", O_RDONLY);
    int file = openat(folder, "a", O_RDWR | O_CREAT, 0600);
    write(file, "abc", 3);
    pwrite(file, "d", 1, 10);
    struct iovec parts[] = {{"e", 1}, {"f", 1}};
    writev(file, parts, 2);
    ftruncate(file, 4096);
    fdatasync(file);
    write(1, "out", 3);
    msync(mmap(NULL, 4096, PROT_WRITE, MAP_SHARED, file, 0), 4096, MS_SYNC);
    rename("d/a", "b");
    write(open("b", O_WRONLY | O_APPEND | O_DSYNC), "g", 1);
    link("b", "c");
    sendfile(open("e", O_WRONLY | O_CREAT, 0600), file, NULL, 1);
    open("e", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    fsync(folder);
    sync();

    /* These are no steps: they fail, change nothing, or concern another folder. */
    unlink("missing");
    sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WAIT_AFTER);
    open("e", O_WRONLY | O_CREAT, 0600);
    write(open("/dev/null", O_WRONLY), "h", 1);

    unlink("c");
    rmdir("d");
    return 0;
}
