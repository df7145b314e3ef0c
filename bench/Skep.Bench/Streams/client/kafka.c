#include "load.h"

#include <librdkafka/rdkafka.h>
#include <pthread.h>

static struct samples samples;
static int64_t outstanding;

static void set(rd_kafka_conf_t *conf, const char *name, const char *value)
{
    char error[256];
    if (rd_kafka_conf_set(conf, name, value, error, sizeof error) != RD_KAFKA_CONF_OK) {
        fprintf(stderr, "%s\n", error);
        exit(1);
    }
}

static void delivered(rd_kafka_t *kafka, const rd_kafka_message_t *message, void *ignored)
{
    (void)kafka, (void)ignored;
    outstanding--;
    if (message->err) {
        samples.errors++;
    } else {
        add_sample(&samples, (int64_t)message->_private);
    }
}

static rd_kafka_t *client(rd_kafka_type_t type, rd_kafka_conf_t *conf, const char *brokers)
{
    char error[256];
    // Without brokers, use librdkafka's mock cluster to measure the client's own limit.
    set(conf, strcmp(brokers, "mock") ? "bootstrap.servers" : "test.mock.num.brokers", strcmp(brokers, "mock") ? brokers : "3");
    rd_kafka_t *made = rd_kafka_new(type, conf, error, sizeof error);
    if (!made) {
        fprintf(stderr, "%s\n", error);
        exit(1);
    }
    return made;
}

static void send_one(rd_kafka_t *kafka, rd_kafka_topic_t *topic, char *record, int bytes, int partition)
{
    while (rd_kafka_produce(topic, partition, RD_KAFKA_MSG_F_COPY, record, (size_t)bytes, NULL, 0, (void *)now_ns())) {
        rd_kafka_poll(kafka, 1);
    }
    outstanding++;
}

// produce BROKERS TOPIC BYTES LINGER_MS BATCH_BYTES IN_FLIGHT OUTSTANDING RATE SECONDS PARTITIONS [TIMEOUT_MS]
static int produce(char **argv)
{
    int bytes = atoi(argv[3]), partitions = atoi(argv[10]);
    int64_t most = atoll(argv[7]), rate = atoll(argv[8]), sent = 0;
    double seconds = atof(argv[9]);
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "acks", "all");
    set(conf, "linger.ms", argv[4]);
    set(conf, "batch.size", argv[5]);
    set(conf, "batch.num.messages", "1000000");
    set(conf, "queue.buffering.max.messages", "2000000");
    set(conf, "max.in.flight.requests.per.connection", argv[6]);
    set(conf, "retry.backoff.ms", "20");
    set(conf, "reconnect.backoff.ms", "20");
    set(conf, "reconnect.backoff.max.ms", "100");
    set(conf, "topic.metadata.refresh.fast.interval.ms", "50");
    set(conf, "log_level", "2");
    if (argv[11]) {
        // A frozen broker keeps its connections open, so only these timeouts make the client find the new leader.
        set(conf, "socket.timeout.ms", argv[11]);
        set(conf, "request.timeout.ms", argv[11]);
        set(conf, "topic.metadata.refresh.interval.ms", "500");
        set(conf, "metadata.max.age.ms", "60000");
    }
    rd_kafka_conf_set_dr_msg_cb(conf, delivered);
    rd_kafka_t *kafka = client(RD_KAFKA_PRODUCER, conf, argv[1]);
    rd_kafka_topic_t *topic = rd_kafka_topic_new(kafka, argv[2], NULL);
    static char records[256][65536];
    for (int i = 0; i < 256; i++) {
        fill(records[i], bytes, i);
    }
    begin_samples(&samples);
    send_one(kafka, topic, records[0], bytes, 0);
    rd_kafka_flush(kafka, 10000);
    samples.count = samples.gap_ns = 0;
    samples.last_ns = now_ns();
    int64_t began = now_ns(), end = began + (int64_t)(seconds * 1e9);
    for (int64_t now = began; now < end; now = now_ns()) {
        int64_t due = rate ? (now - began) * rate / 1000000000 - sent : 64;
        for (int i = 0; i < 64 && due-- > 0 && outstanding < most; i++, sent++) {
            send_one(kafka, topic, records[sent & 255], bytes, (int)(sent % partitions));
        }
        rd_kafka_poll(kafka, outstanding >= most || (rate && due <= 0) ? 1 : 0);
    }
    double took = (double)(now_ns() - began) / 1e9;
    int64_t done = samples.count, open_gap = now_ns() - samples.last_ns;
    samples.gap_ns = open_gap > samples.gap_ns ? open_gap : samples.gap_ns;
    rd_kafka_flush(kafka, 10000);
    samples.count = done;
    print_samples(&samples, took);
    return 0;
}

// leader BROKERS TOPIC: prints the port of the first partition's leader
static int leader(char **argv)
{
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "log_level", "2");
    rd_kafka_t *kafka = client(RD_KAFKA_PRODUCER, conf, argv[1]);
    const struct rd_kafka_metadata *known;
    if (rd_kafka_metadata(kafka, 0, rd_kafka_topic_new(kafka, argv[2], NULL), &known, 10000) || !known->topics[0].partition_cnt) {
        fprintf(stderr, "there is no metadata for %s\n", argv[2]);
        return 1;
    }
    for (int i = 0; i < known->broker_cnt; i++) {
        if (known->brokers[i].id == known->topics[0].partitions[0].leader) {
            printf("%d", known->brokers[i].port);
        }
    }
    return 0;
}

// read BROKERS TOPIC COUNT
static int read_all(char **argv)
{
    int64_t wanted = atoll(argv[3]), count = 0, bytes = 0;
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "queued.min.messages", "1000000");
    set(conf, "fetch.wait.max.ms", "100");
    set(conf, "log_level", "2");
    rd_kafka_t *kafka = client(RD_KAFKA_CONSUMER, conf, argv[1]);
    rd_kafka_topic_t *topic = rd_kafka_topic_new(kafka, argv[2], NULL);
    rd_kafka_message_t *messages[10000];
    rd_kafka_consume_start(topic, 0, RD_KAFKA_OFFSET_BEGINNING);
    int64_t began = 0;
    while (count < wanted) {
        ssize_t got = rd_kafka_consume_batch(topic, 0, 1000, messages, 10000);
        began = began ? began : now_ns();
        for (ssize_t i = 0; i < got; i++) {
            count += !messages[i]->err;
            bytes += (int64_t)messages[i]->len;
            rd_kafka_message_destroy(messages[i]);
        }
    }
    printf("{\"count\":%lld,\"seconds\":%.3f,\"bytes\":%lld}\n", (long long)count, (double)(now_ns() - began) / 1e9, (long long)bytes);
    return 0;
}

static void *consume(void *kafka)
{
    rd_kafka_topic_t *topic = rd_kafka_topic_new(kafka, (const char *)rd_kafka_opaque(kafka), NULL);
    rd_kafka_consume_start(topic, 0, RD_KAFKA_OFFSET_END);
    for (;;) {
        rd_kafka_message_t *message = rd_kafka_consume(topic, 0, 1000);
        if (message && !message->err) {
            int64_t sent;
            memcpy(&sent, message->payload, sizeof sent);
            add_sample(&samples, sent);
        }
        if (message) {
            rd_kafka_message_destroy(message);
        }
    }
    return NULL;
}

// pace BROKERS TOPIC BYTES RATE SECONDS: end-to-end latency
static int pace(char **argv)
{
    int bytes = atoi(argv[3]);
    int64_t rate = atoll(argv[4]), sent = 0;
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "acks", "all");
    set(conf, "linger.ms", "0");
    set(conf, "log_level", "2");
    rd_kafka_t *producer = client(RD_KAFKA_PRODUCER, conf, argv[1]);
    conf = rd_kafka_conf_new();
    set(conf, "fetch.wait.max.ms", "100");
    set(conf, "log_level", "2");
    rd_kafka_conf_set_opaque(conf, argv[2]);
    rd_kafka_t *consumer = client(RD_KAFKA_CONSUMER, conf, argv[1]);
    rd_kafka_topic_t *topic = rd_kafka_topic_new(producer, argv[2], NULL);
    char record[65536];
    fill(record, bytes, 1);
    begin_samples(&samples);
    pthread_t thread;
    pthread_create(&thread, NULL, consume, consumer);
    int64_t began = now_ns() + 1000000000, end = began + (int64_t)(atof(argv[5]) * 1e9);
    for (int64_t now = now_ns(); now < end; now = now_ns()) {
        if (now > began && sent < (now - began) * rate / 1000000000) {
            memcpy(record, &now, sizeof now);
            rd_kafka_produce(topic, 0, RD_KAFKA_MSG_F_COPY, record, (size_t)bytes, NULL, 0, NULL);
            sent++;
        } else {
            struct timespec wait = {.tv_nsec = 100000};
            nanosleep(&wait, NULL);
        }
        rd_kafka_poll(producer, 0);
    }
    rd_kafka_flush(producer, 10000);
    print_samples(&samples, (double)(end - began) / 1e9);
    return 0;
}

static struct {
    const char *brokers, *topic;
    int transacts, producers, records;
    int64_t period_ns, duration_ns;
    pthread_barrier_t ready;
    pthread_mutex_t gate;
} run = {.gate = PTHREAD_MUTEX_INITIALIZER};

static void must(rd_kafka_error_t *error)
{
    if (error) {
        fprintf(stderr, "%s\n", rd_kafka_error_string(error));
        exit(1);
    }
}

static void must_deliver(rd_kafka_t *kafka, const rd_kafka_message_t *message, void *ignored)
{
    (void)kafka, (void)ignored;
    must(message->err ? rd_kafka_error_new(message->err, NULL) : NULL);
}

// Writes some records and waits for them, or with 0 writes for one period.
static void write_once(rd_kafka_t *kafka, rd_kafka_topic_t *topic, int records)
{
    char record[100];
    fill(record, sizeof record, 1);
    must(run.transacts ? rd_kafka_begin_transaction(kafka) : NULL);
    for (int i = 0; i < records; i++) {
        if (rd_kafka_produce(topic, 0, RD_KAFKA_MSG_F_COPY, record, sizeof record, NULL, 0, NULL)) {
            must(rd_kafka_error_new(rd_kafka_last_error(), NULL));
        }
    }
    for (int64_t end = now_ns() + run.period_ns; !records && now_ns() < end; rd_kafka_poll(kafka, outstanding >= 10000)) {
        for (int i = 0; i < 64 && outstanding < 10000; i++) {
            send_one(kafka, topic, record, sizeof record, 0);
        }
    }
    if (run.transacts) {
        must(rd_kafka_commit_transaction(kafka, -1));
    } else if (records) {
        rd_kafka_flush(kafka, 10000);
    }
}

static void *keep_writing(void *number)
{
    char id[32];
    snprintf(id, sizeof id, "load-%d", (int)(intptr_t)number);
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, run.transacts ? "transactional.id" : "enable.idempotence", run.transacts ? id : "true");
    set(conf, "batch.size", "131072");
    set(conf, "socket.nagle.disable", "true");
    set(conf, "log_level", "2");
    rd_kafka_conf_set_dr_msg_cb(conf, run.records ? must_deliver : delivered);
    rd_kafka_t *kafka = client(RD_KAFKA_PRODUCER, conf, run.brokers);
    rd_kafka_topic_t *topic = rd_kafka_topic_new(kafka, run.topic, NULL);
    must(run.transacts ? rd_kafka_init_transactions(kafka, 30000) : NULL);
    write_once(kafka, topic, run.records);
    rd_kafka_flush(kafka, 10000);
    if (!run.records) {
        samples.count = 0;
    }
    pthread_barrier_wait(&run.ready);
    int64_t due = now_ns() + run.period_ns * (intptr_t)number / run.producers;
    for (int64_t end = due + run.duration_ns; due < end && now_ns() < end; due += run.period_ns) {
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &(struct timespec){due / 1000000000, due % 1000000000}, NULL);
        int64_t began = now_ns();
        write_once(kafka, topic, run.records);
        if (run.records) {
            pthread_mutex_lock(&run.gate);
            add_sample(&samples, began);
            pthread_mutex_unlock(&run.gate);
        }
    }
    return NULL;
}

// transact BROKERS TOPIC 0|1 PRODUCERS RECORDS PERIOD_MS SECONDS: each producer writes RECORDS per period, with 1 as a transaction, and
// each such write is a sample. With 0 records, one producer writes as fast as it can, and each record is a sample.
static int transact(char **argv)
{
    run.brokers = argv[1], run.topic = argv[2];
    run.transacts = atoi(argv[3]), run.producers = atoi(argv[4]), run.records = atoi(argv[5]);
    run.period_ns = atoll(argv[6]) * 1000000, run.duration_ns = atoll(argv[7]) * 1000000000;
    pthread_t threads[run.producers];
    pthread_barrier_init(&run.ready, NULL, (unsigned)run.producers + 1);
    begin_samples(&samples);
    for (intptr_t i = 0; i < run.producers; i++) {
        pthread_create(&threads[i], NULL, keep_writing, (void *)i);
    }
    pthread_barrier_wait(&run.ready);
    int64_t began = now_ns();
    for (int i = 0; i < run.producers; i++) {
        pthread_join(threads[i], NULL);
    }
    print_samples(&samples, (double)(now_ns() - began) / 1e9);
    return 0;
}

int kafka(int argc, char **argv)
{
    return (argc == 11 || argc == 12) && !strcmp(argv[0], "produce") ? produce(argv)
        : argc == 3 && !strcmp(argv[0], "leader") ? leader(argv)
        : argc == 4 && !strcmp(argv[0], "read") ? read_all(argv)
        : argc == 6 && !strcmp(argv[0], "pace") ? pace(argv)
        : argc == 8 && !strcmp(argv[0], "transact") ? transact(argv)
        : (fprintf(stderr, "produce, leader, read, pace, transact or nats, with their arguments: see the source\n"), 1);
}
