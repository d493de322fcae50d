-- Small documents by kind and key: see the module `records`.

CREATE TABLE records (
    kind    TEXT NOT NULL,
    key     TEXT NOT NULL,
    case_id INTEGER,
    pending INTEGER NOT NULL CHECK (pending IN (0, 1)),
    doc     TEXT NOT NULL,
    seal    BLOB NOT NULL,
    PRIMARY KEY (kind, key)
) STRICT;
CREATE INDEX records_by_case ON records (case_id, kind, key);
CREATE INDEX records_pending ON records (kind, pending, key);
