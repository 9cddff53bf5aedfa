/* The control page: the test sets faults here while the program runs. */
#pragma once
#include <stdint.h>

/* control.rs writes this layout. All fields have 8 bytes. */
struct control {
    volatile uint64_t sync_delay_us;
    volatile uint64_t write_delay_us;
    volatile uint64_t fail_syncs;      /* not 0: all syncs fail with EIO */
    volatile int64_t clock_offset_ms;
    volatile uint64_t die_in;          /* n > 0: SIGKILL before the n-th change from now */
    volatile uint64_t steps;           /* changes so far */
    volatile uint64_t syncs;
    volatile uint64_t failed_syncs;
    volatile char die_path[64];        /* for die_in, only changes of paths that contain this count */
    volatile uint64_t hang_syncs;      /* syncs wait while this is not 0 */
    volatile uint64_t block_log;       /* writes to standard error and the log file wait while this is not 0 */
    volatile uint64_t dns_delay_us;
    volatile uint64_t clock_held_ms;   /* not 0: the wall time that clock_gettime reports, since 1970 */
};

/* Never NULL: a page of zeros until the test's page is mapped. */
extern struct control *control;

/* Waits while the log is blocked, if `fd` belongs to it. */
void wait_for_log(int fd);
/* Waits while `flag` is not 0. */
void wait_while(const volatile uint64_t *flag);
