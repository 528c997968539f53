//! Seeded runs of replicas.
