#define _GNU_SOURCE
#include "load.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#define BUFFER (1 << 20)

static int connect_to(int port)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0), one = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (connect(fd, (struct sockaddr *)&to, sizeof to)) {
        perror("nats");
        exit(1);
    }
    return fd;
}

static void say(int fd, const char *text, size_t length)
{
    for (size_t done = 0; done < length;) {
        ssize_t sent = write(fd, text + done, length - done);
        if (sent < 0) {
            perror("nats");
            exit(1);
        }
        done += (size_t)sent;
    }
}

// ask PORT SUBJECT BODY: prints the response
static int ask(char **argv)
{
    static char text[BUFFER];
    int fd = connect_to(atoi(argv[1]));
    int length = snprintf(text, sizeof text, "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB _INBOX.a 1\r\nPUB %s _INBOX.a %zu\r\n%s\r\n",
                          argv[2], strlen(argv[3]), argv[3]);
    say(fd, text, (size_t)length);
    for (size_t have = 0; have < sizeof text - 1;) {
        struct pollfd in = {.fd = fd, .events = POLLIN};
        ssize_t got = poll(&in, 1, 3000) > 0 ? read(fd, text + have, sizeof text - 1 - have) : 0;
        if (got <= 0) {
            return 1;
        }
        have += (size_t)got;
        text[have] = 0;
        char *message = strstr(text, "MSG _INBOX.a");
        char *body = message ? strstr(message, "\r\n") : NULL;
        if (body && strstr(body + 2, "\r\n")) {
            *strstr(body + 2, "\r\n") = 0;
            puts(body + 2);
            return 0;
        }
    }
    return 1;
}

// produce PORT SUBJECT BYTES OUTSTANDING SECONDS: one PUB and one acknowledgment per record
static int produce(char **argv)
{
    static char out[BUFFER], in[BUFFER], record[65536];
    static int64_t sent_ns[1 << 20];
    struct samples samples;
    int fd = connect_to(atoi(argv[1])), bytes = atoi(argv[3]);
    int64_t most = atoll(argv[4]), sent = 0, have = 0;
    // Acknowledgements of an earlier run may still come.
    char hello[128], inbox[32];
    int prefix = snprintf(inbox, sizeof inbox, "_INBOX.%d.", getpid());
    say(fd, hello, (size_t)snprintf(hello, sizeof hello, "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB %s* 1\r\n", inbox));
    fcntl(fd, F_SETFL, O_NONBLOCK);
    begin_samples(&samples);
    int64_t began = now_ns(), end = began + (int64_t)(atof(argv[5]) * 1e9);
    size_t from = 0, to = 0;
    while (now_ns() < end) {
        if (from == to) {
            for (from = to = 0; sent - samples.count < most && to < sizeof out - sizeof record - 128; sent++) {
                fill(record, bytes, sent & 255);
                to += (size_t)snprintf(out + to, 128, "PUB %s %s%lld %d\r\n", argv[2], inbox, (long long)sent, bytes);
                memcpy(out + to, record, (size_t)bytes);
                to += (size_t)bytes;
                out[to++] = '\r';
                out[to++] = '\n';
                sent_ns[sent & ((1 << 20) - 1)] = now_ns();
            }
        }
        struct pollfd both = {.fd = fd, .events = (short)(POLLIN | (from < to ? POLLOUT : 0))};
        poll(&both, 1, 100);
        if (both.revents & POLLOUT) {
            ssize_t done = write(fd, out + from, to - from);
            from += done > 0 ? (size_t)done : 0;
        }
        ssize_t got = both.revents & POLLIN ? read(fd, in + have, sizeof in - 1 - (size_t)have) : 0;
        have += got > 0 ? got : 0;
        in[have] = 0;
        char *at = in;
        for (char *message; (message = strstr(at, inbox));) {
            char *body = strstr(message, "\r\n"), *after = body ? strstr(body + 2, "\r\n") : NULL;
            if (!after) {
                break;
            }
            samples.errors += !!memmem(body, (size_t)(after - body), "error", 5);
            add_sample(&samples, sent_ns[atoll(message + prefix) & ((1 << 20) - 1)]);
            at = after + 2;
        }
        have -= at - in;
        memmove(in, at, (size_t)have);
    }
    print_samples(&samples, (double)(now_ns() - began) / 1e9);
    return 0;
}

int nats(int argc, char **argv)
{
    return argc == 4 && !strcmp(argv[0], "ask") ? ask(argv)
        : argc == 6 && !strcmp(argv[0], "produce") ? produce(argv)
        : (fprintf(stderr, "nats ask PORT SUBJECT BODY or nats produce PORT SUBJECT BYTES OUTSTANDING SECONDS\n"), 1);
}
