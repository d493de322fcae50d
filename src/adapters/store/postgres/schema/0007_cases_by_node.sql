-- An earlier version would not shut down again what a boot has started, and cannot read the newer reasons to wait.
CREATE INDEX IF NOT EXISTS cases_by_node ON cases (cluster, node, closed_at);
