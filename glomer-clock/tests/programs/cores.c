// Prints the number of cores, as runtimes ask for it.
#define _GNU_SOURCE
#include <sched.h>
#include <stdio.h>
#include <unistd.h>

int main(void) {
    cpu_set_t cores;
    if (sched_getaffinity(getpid(), sizeof cores, &cores)) return 1;
    printf("%d %ld %ld\n", CPU_COUNT(&cores), sysconf(_SC_NPROCESSORS_ONLN), sysconf(_SC_NPROCESSORS_CONF));
    CPU_CLR(0, &cores);
    return sched_setaffinity(0, sizeof cores, &cores) != 0;
}
