//! `spinglass request`, `spinglass serve` and `spinglass recv --queue`.

mod group;
mod link;
mod recv;
mod request;
mod serve;
mod worker;

pub(crate) use self::group::GroupOptions;
pub(crate) use self::recv::print_job;
pub(crate) use self::request::{RequestCommand, request};
pub(crate) use self::serve::{Serve, serve};
pub(crate) use self::worker::Work;
