/* Faults that make a server wait for something other than its data: the name service, and its log. Loaded with preload.c. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "control.h"

#define STEP_US 5000

static void step(void) {
    struct timespec time = { 0, STEP_US * 1000 };
    syscall(SYS_nanosleep, &time, NULL);
}

void wait_while(const volatile uint64_t *flag) {
    while (*flag) step();
}

/* The log file is the server's folder with ".log" appended. */
static int is_log(int fd) {
    char link[64], path[4096], log[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    ssize_t length = readlink(link, path, sizeof path - 1);
    if (length < 0) return 0;
    path[length] = 0;
    snprintf(log, sizeof log, "%s.log", getenv("DISK_ROOT"));
    return !strcmp(path, log);
}

void wait_for_log(int fd) {
    if (control->block_log && (fd == STDERR_FILENO || is_log(fd))) wait_while(&control->block_log);
}

/* A lookup ends early when the test shortens the delay. */
int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
    int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **) = dlsym(RTLD_NEXT, "getaddrinfo");
    for (uint64_t waited = 0; waited < control->dns_delay_us; waited += STEP_US) step();
    return real(host, service, hints, found);
}
