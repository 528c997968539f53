//! The pages that a reader has requested ahead, in order.

use std::collections::VecDeque;
use std::pin::pin;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesOrdered;

/// Fetches in progress, and the results that have not been taken yet.
pub(super) struct Prefetch<F: Future> {
    done: VecDeque<F::Output>,
    running: FuturesOrdered<F>,
}

impl<F: Future> Prefetch<F> {
    pub(super) fn new() -> Self {
        Self { done: VecDeque::new(), running: FuturesOrdered::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.done.len() + self.running.len()
    }

    pub(super) fn push(&mut self, fetch: F) {
        self.running.push_back(fetch);
    }

    pub(super) async fn next(&mut self) -> Option<F::Output> {
        match self.done.pop_front() {
            Some(result) => Some(result),
            None => self.running.next().await,
        }
    }

    /// Lets the fetches go on during `wait`. Other readers of a page share its fetch, and would
    /// otherwise wait for as long as this one does.
    pub(super) async fn during<T>(&mut self, wait: impl Future<Output = T>) -> T {
        let mut wait = pin!(wait);
        loop {
            tokio::select! {
                biased;
                outcome = &mut wait => return outcome,
                Some(result) = self.running.next() => self.done.push_back(result),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::sync::oneshot;

    use super::*;

    #[test]
    fn a_wait_that_depends_on_the_fetches_ends_and_their_order_is_kept() {
        let ((first, _), (second, has_run)) = (oneshot::channel(), oneshot::channel());
        let mut prefetch = Prefetch::new();
        for (number, signal) in [(1, first), (2, second)] {
            prefetch.push(async move { (number, signal.send(())).0 });
        }
        let run = async {
            prefetch.during(has_run).await.unwrap();
            (prefetch.len(), prefetch.next().await, prefetch.next().await)
        };
        let mut run = pin!(run);
        let outcome = (0..3).find_map(|_| run.as_mut().now_or_never());
        assert_eq!(outcome, Some((2, Some(1), Some(2))));
    }
}
