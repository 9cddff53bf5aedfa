// Checks a prebuilt RocksDB with the features that a replica uses: writes, syncs and flushes a row in the new database argv[1],
// then reopens it and reads the row back.
#include <rocksdb/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char *error;

static void check(const char *step) {
    if (!error) return;
    fprintf(stderr, "%s: %s\n", step, error);
    exit(1);
}

int main(int argc, char **argv) {
    if (argc != 2) return 2;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_get_options_from_string(
        rocksdb_options_create(),
        "create_if_missing=true;compression=kLZ4Compression;track_and_verify_wals=true;"
        "memtable=vector;allow_concurrent_memtable_write=false",
        options, &error);
    check("options");
    rocksdb_t *db = rocksdb_open(options, argv[1], &error);
    check("open");
    rocksdb_writeoptions_t *synced = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(synced, 1);
    rocksdb_put(db, synced, "key", 3, "value", 5, &error);
    check("write");
    rocksdb_flush(db, rocksdb_flushoptions_create(), &error);
    check("flush");
    rocksdb_close(db);

    db = rocksdb_open(options, argv[1], &error);
    check("reopen");
    size_t length = 0;
    char *value = rocksdb_get(db, rocksdb_readoptions_create(), "key", 3, &length, &error);
    check("read");
    rocksdb_close(db);
    if (length == 5 && memcmp(value, "value", 5) == 0) return 0;
    fputs("read: the row is missing or wrong\n", stderr);
    return 1;
}
