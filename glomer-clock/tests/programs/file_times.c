// Writes a file, and prints its age in seconds as each system call shows it.
#define _GNU_SOURCE
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static char path[] = "/tmp/glomer-file-times-XXXXXX";

static void age(const char *when, int file) {
    struct stat by_name, by_number;
    struct statx extended;
    stat(path, &by_name);
    fstat(file, &by_number);
    statx(AT_FDCWD, path, 0, STATX_BASIC_STATS, &extended);
    long now = time(NULL);
    printf("%s %ld %ld %ld\n", when, now - by_name.st_mtime, now - by_number.st_mtime,
           now - (long)extended.stx_mtime.tv_sec);
}

static void *remove_later(void *nothing) {
    usleep(2000);
    unlink(path);
    return nothing;
}

int main(void) {
    int file = mkstemp(path);
    age("new", file);
    sleep(3);
    age("later", file);
    if (write(file, "x", 1) != 1) return 1;
    sleep(2);
    age("written", file);
    struct timespec set[2] = {{time(NULL) - 60}, {time(NULL) - 60}};
    futimens(file, set);
    age("set", file);
    set[1].tv_sec += 120;
    futimens(file, set);
    age("ahead", file);

    pthread_t thread;
    struct stat about;
    pthread_create(&thread, NULL, remove_later, NULL);
    while (stat(path, &about) == 0) {}
    puts("removed");
    return 0;
}
