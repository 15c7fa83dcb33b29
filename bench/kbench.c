/*
 * kbench: a load generator for any cluster that speaks the Kafka protocol, on librdkafka.
 *
 *   gcc -O2 -Wall -o kbench kbench.c -lrdkafka
 *   ./kbench produce BOOTSTRAP TOPIC SIZE COUNT [KEY=VALUE…]     as fast as the cluster takes them
 *   ./kbench paced   BOOTSTRAP TOPIC SIZE COUNT [KEY=VALUE…]     1,000 records a second; latency from the planned time
 *   ./kbench txn     BOOTSTRAP TOPIC SIZE COUNT [KEY=VALUE…]     100 records a transaction
 *   ./kbench consume BOOTSTRAP TOPIC PARTITIONS COUNT [KEY=VALUE…]
 *
 * KEY=VALUE are librdkafka's settings (security.protocol=ssl, linger.ms=0, …). Producers use acks=all.
 * It prints one line, and exits with 1 if a record failed. The clock starts after one record has made the round trip.
 */
#include <librdkafka/rdkafka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static long done, failed;
static double *latencies;

static double now(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec + t.tv_nsec / 1e9;
}

static void die(const char *what, const char *why) {
    fprintf(stderr, "%s: %s\n", what, why);
    exit(1);
}

static void check(const char *what, rd_kafka_error_t *error) {
    if (error) die(what, rd_kafka_error_string(error));
}

static void set(rd_kafka_conf_t *conf, const char *key, const char *value) {
    char why[256];
    if (rd_kafka_conf_set(conf, key, value, why, sizeof why) != RD_KAFKA_CONF_OK) die(key, why);
}

/* A paced record carries a pointer to its planned time, which becomes its latency. */
static void delivered(rd_kafka_t *client, const rd_kafka_message_t *m, void *unused) {
    if (m->err) failed++; else done++;
    if (m->_private) *(double *)m->_private = now() - *(double *)m->_private;
}

static void send_one(rd_kafka_t *client, rd_kafka_topic_t *topic, char *value, long size, double *planned) {
    while (rd_kafka_produce(topic, RD_KAFKA_PARTITION_UA, 0, value, size, NULL, 0, planned)) {
        if (rd_kafka_last_error() != RD_KAFKA_RESP_ERR__QUEUE_FULL)
            die("produce", rd_kafka_err2str(rd_kafka_last_error()));
        rd_kafka_poll(client, 1);
    }
}

static int ascending(const void *a, const void *b) {
    return (*(double *)a > *(double *)b) - (*(double *)a < *(double *)b);
}

static double consume(rd_kafka_t *client, rd_kafka_topic_t *topic, long partitions, long count) {
    rd_kafka_queue_t *queue = rd_kafka_queue_new(client);
    rd_kafka_message_t *batch[1000];
    double start = 0;
    for (int p = 0; p < partitions; p++) rd_kafka_consume_start_queue(topic, p, RD_KAFKA_OFFSET_BEGINNING, queue);
    while (done < count) {
        ssize_t n = rd_kafka_consume_batch_queue(queue, 10000, batch, count - done < 1000 ? count - done : 1000);
        if (n <= 0) die("consume", "no record for 10 s");
        if (!start) start = now();
        for (ssize_t i = 0; i < n; i++) {
            if (batch[i]->err) failed++; else done++;
            rd_kafka_message_destroy(batch[i]);
        }
    }
    return now() - start;
}

static double produce(rd_kafka_t *client, rd_kafka_topic_t *topic, long size, long count, int paced, int txn) {
    char *value = malloc(size);
    for (long i = 0; i < size; i++) value[i] = 'a' + rand() % 26;
    if (txn) check("init", rd_kafka_init_transactions(client, 30000));
    if (txn) check("begin", rd_kafka_begin_transaction(client));
    send_one(client, topic, value, size, NULL);
    if (txn) check("commit", rd_kafka_commit_transaction(client, 30000)); else rd_kafka_flush(client, 30000);
    done = 0;

    double start = now();
    if (paced) latencies = calloc(count, sizeof *latencies);
    for (long i = 0; i < count; i++) {
        if (paced) for (latencies[i] = start + i / 1000.0; now() < latencies[i];) rd_kafka_poll(client, 1);
        if (txn && i % 100 == 0) check("begin", rd_kafka_begin_transaction(client));
        send_one(client, topic, value, size, paced ? &latencies[i] : NULL);
        if (txn && (i % 100 == 99 || i == count - 1)) check("commit", rd_kafka_commit_transaction(client, 30000));
        if (i % 1000 == 0) rd_kafka_poll(client, 0);
    }
    rd_kafka_flush(client, 120000);
    return now() - start;
}

int main(int argc, char **argv) {
    if (argc < 6)
        die("usage", "kbench produce|paced|txn|consume BOOTSTRAP TOPIC SIZE|PARTITIONS COUNT [KEY=VALUE…]");
    int reads = !strcmp(argv[1], "consume"), paced = !strcmp(argv[1], "paced"), txn = !strcmp(argv[1], "txn");
    long size = atol(argv[4]), count = atol(argv[5]);
    char why[256];

    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    set(conf, "bootstrap.servers", argv[2]);
    set(conf, "socket.nagle.disable", "true");
    if (reads) {
        set(conf, "queued.min.messages", "10000000");
        set(conf, "queued.max.messages.kbytes", "2097151");
    } else {
        set(conf, "acks", "all");
        set(conf, "linger.ms", paced ? "0" : "5");
        rd_kafka_conf_set_dr_msg_cb(conf, delivered);
    }
    if (txn) set(conf, "transactional.id", argv[3]);
    for (int i = 6; i < argc; i++) {
        char *value = strchr(argv[i], '=');
        if (!value) die(argv[i], "expected KEY=VALUE");
        *value = 0;
        set(conf, argv[i], value + 1);
    }

    rd_kafka_t *client = rd_kafka_new(reads ? RD_KAFKA_CONSUMER : RD_KAFKA_PRODUCER, conf, why, sizeof why);
    if (!client) die("client", why);
    rd_kafka_topic_t *topic = rd_kafka_topic_new(client, argv[3], NULL);
    double seconds = reads ? consume(client, topic, size, count) : produce(client, topic, size, count, paced, txn);

    printf("%.0f records/s", done / seconds);
    if (paced) {
        qsort(latencies, count, sizeof *latencies, ascending);
        printf(", p50 %.2f ms, p99 %.2f ms, max %.1f ms",
               1e3 * latencies[count / 2], 1e3 * latencies[count * 99 / 100], 1e3 * latencies[count - 1]);
    }
    printf(", %ld failed\n", failed);
    return failed || done != count;
}
