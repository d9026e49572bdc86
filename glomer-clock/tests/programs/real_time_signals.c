// Receives real-time signals in every way, and prints what the handlers see.
#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static int is_blocked(int signal) {
    sigset_t blocked;
    sigprocmask(SIG_BLOCK, NULL, &blocked);
    return sigismember(&blocked, signal);
}

static void on_signal(int signal, siginfo_t *info, void *context) {
    printf("signal %d %d value %d blocked %d %d %d\n", signal - SIGRTMIN, info->si_signo - SIGRTMIN,
           info->si_value.sival_int, is_blocked(signal), is_blocked(SIGUSR1), is_blocked(SIGUSR2));
}

static void handle(int flags) {
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | flags};
    sigaddset(&action.sa_mask, SIGUSR1);
    sigaction(SIGRTMIN + 1, &action, NULL);
}

static void send(pid_t to, int value) { sigqueue(to, SIGRTMIN + 1, (union sigval){value}); }

static void ended(const char *call, int result) {
    printf("%s %s\n", call, result >= 0 ? "succeeded" : errno == EINTR ? "interrupted" : "failed");
}

// Reads from a child that first sends a signal.
static void read_with(int flags, int value) {
    int ends[2];
    char byte;
    handle(flags);
    if (pipe(ends) == 0 && fork() == 0) {
        usleep(100000);
        send(getppid(), value);
        usleep(100000);
        _exit(write(ends[1], "x", 1));
    }
    ended("read", read(ends[0], &byte, 1));
    wait(NULL);
}

static void *sleep_for_ever(void *nothing) {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, NULL);
    for (;;) sleep(1000);
}

int main(void) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    pthread_t thread;
    void *result;
    pthread_create(&thread, NULL, sleep_for_ever, NULL);
    usleep(100000);
    pthread_cancel(thread);
    pthread_join(thread, &result);
    printf("cancelled %d\n", result == PTHREAD_CANCELED);

    read_with(0, 1);
    read_with(SA_RESTART, 2);

    timer_t timer;
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGRTMIN + 1, .sigev_value = {3}};
    timer_create(CLOCK_MONOTONIC, &event, &timer);
    timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 100000000}}, NULL);
    ended("sleep", usleep(900000));

    // Real-time signals wait in a queue.
    sigset_t all, none;
    sigfillset(&all);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &all, NULL);
    for (int value = 4; value < 8; value++) send(getpid(), value);
    ended("sigsuspend", sigsuspend(&none));
    sigprocmask(SIG_SETMASK, &none, NULL);

    signal(SIGRTMIN + 1, SIG_IGN);
    send(getpid(), 8);
    if (fork() == 0) {
        handle(SA_RESETHAND | SA_NODEFER);
        send(getpid(), 9);
        send(getpid(), 10);
        _exit(0);
    }
    int status;
    wait(&status);
    printf("killed without a handler %d\n", WIFSIGNALED(status));
    return 0;
}
