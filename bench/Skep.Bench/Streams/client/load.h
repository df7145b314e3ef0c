// Load for brokers of Kafka's protocol and for NATS. Each mode prints one line of JSON.
#ifndef LOAD_H
#define LOAD_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define MOST_SAMPLES 20000000

struct samples {
    uint32_t *us;
    int64_t count, errors, last_ns, gap_ns;
};

static inline int64_t now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

void begin_samples(struct samples *s);
void add_sample(struct samples *s, int64_t sent_ns);
void print_samples(struct samples *s, double seconds);

// Text as in a log: it can be compressed to about half.
void fill(char *record, int bytes, int64_t number);

int kafka(int argc, char **argv);
int nats(int argc, char **argv);

#endif
