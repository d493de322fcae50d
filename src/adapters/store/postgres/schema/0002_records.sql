-- Small documents by kind and key: see the module `records`.

CREATE TABLE IF NOT EXISTS records (
    cluster TEXT COLLATE "C" NOT NULL,
    kind    TEXT COLLATE "C" NOT NULL,
    key     TEXT COLLATE "C" NOT NULL,
    case_id BIGINT,
    pending BIGINT NOT NULL,
    doc     TEXT NOT NULL,
    seal    BYTEA NOT NULL,
    PRIMARY KEY (cluster, kind, key)
);
CREATE INDEX IF NOT EXISTS records_by_case ON records (cluster, case_id, kind, key);
CREATE INDEX IF NOT EXISTS records_pending ON records (cluster, kind, pending, key);
