// Saves and restores the flags of the processor while it computes, as the stubs of a JVM do.
#include <stdio.h>

int main(void) {
    long rounds = 0;
#ifdef __x86_64__
    // The stack pointer moves past the data that a function may keep below it.
    for (; rounds < 30000000; rounds++)
        __asm__ volatile("lea -128(%%rsp), %%rsp; pushfq; pushfw; popfw; popfq; lea 128(%%rsp), %%rsp" ::: "cc");
#endif
    puts("done");
    return 0;
}
