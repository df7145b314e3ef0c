#include "load.h"

static int by_size(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return x < y ? -1 : x > y;
}

void begin_samples(struct samples *s)
{
    memset(s, 0, sizeof *s);
    s->us = malloc(MOST_SAMPLES * sizeof *s->us);
    s->last_ns = now_ns();
}

void add_sample(struct samples *s, int64_t sent_ns)
{
    int64_t now = now_ns();
    if (s->count < MOST_SAMPLES) {
        s->us[s->count] = (uint32_t)((now - sent_ns) / 1000);
    }
    s->count++;
    s->gap_ns = now - s->last_ns > s->gap_ns ? now - s->last_ns : s->gap_ns;
    s->last_ns = now;
}

void print_samples(struct samples *s, double seconds)
{
    int64_t kept = s->count < MOST_SAMPLES ? s->count : MOST_SAMPLES;
    qsort(s->us, (size_t)kept, sizeof *s->us, by_size);
    printf("{\"count\":%lld,\"seconds\":%.3f,\"p50\":%u,\"p99\":%u,\"errors\":%lld,\"gap_ms\":%.1f}\n", (long long)s->count, seconds,
           kept ? s->us[kept / 2] : 0, kept ? s->us[kept * 99 / 100] : 0, (long long)s->errors, (double)s->gap_ns / 1e6);
}

void fill(char *record, int bytes, int64_t number)
{
    static const char *const words[] = {"GET ", "POST ", "/orders/", "/users/", "status=200 ", "status=404 ", "node-", "took "};
    int at = snprintf(record, (size_t)bytes, "{\"n\":%lld,\"m\":\"", (long long)number);
    for (uint64_t seed = (uint64_t)number * 2654435761u + 1; at < bytes;) {
        seed = seed * 6364136223846793005u + 1442695040888963407u;
        at += snprintf(record + at, (size_t)(bytes - at), "%s%u ", words[seed >> 61], (unsigned)(seed >> 40) % 10000);
    }
}

int main(int argc, char **argv)
{
    return argc > 2 && !strcmp(argv[1], "nats") ? nats(argc - 2, argv + 2) : kafka(argc - 1, argv + 1);
}
