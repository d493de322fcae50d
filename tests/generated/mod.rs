//! Seeded generators: random inputs, and properties that must hold for each of them.

mod clusters;
mod sequences;
