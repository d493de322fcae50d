//! Tests the simulated script and the safety rules for restores.
