//! The integration tests of this crate. They are one program, which is linked once.

/// Uses mimalloc, as the real agent does, because simulated members allocate heavily.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

mod adhoc;
mod audit;
mod catch_up;
mod certified;
mod clocks;
mod damage;
mod detector;
mod directives;
mod discovery;
mod equivocation;
mod fast_streams;
mod flood;
mod history;
mod incarnations;
mod insiders;
mod joining;
mod keep;
mod knocking;
mod long_paths;
mod machines;
mod narrow_paths;
mod narrow_trees;
mod object_transfers;
mod objects;
mod pace;
mod partition;
mod paths;
mod patterns;
mod query;
mod rejoin;
mod repairs;
mod replay;
mod restarts;
mod rounds;
mod scale;
mod seeds;
mod shares;
mod small_regions;
mod storm;
mod swarm;
mod table;
mod table_swarm;
mod traces;
mod trees;
mod wide_paths;
