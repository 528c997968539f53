//! Limits on the responses with missing payloads. A topic gives neither side a sign of progress.

use std::time::Duration;

use spinglass_order::MemberIncarnation;

/// The size above which a payload response counts as large, since it may still be in flight when
/// its request is retried.
pub(crate) const LARGE_ANSWER_BYTES: usize = 64 << 10;
/// How long a sent large response is remembered, to throttle repeats. The first repeat waits for
/// `REPEAT_AFTER`.
const LARGE_KEPT: Duration = Duration::from_secs(40);
const REPEAT_AFTER: Duration = Duration::from_secs(2);
/// The maximum number of missing-payload requests answered per second. Further requesters retry at
/// another member.
const RESPONSES_MAX: u32 = 32;
/// The maximum time to wait for a large response that another member has announced, before
/// requesting it again.
const ANNOUNCED_TIME_MAX: Duration = Duration::from_secs(10);

/// Identifies a request for missing payloads by their publisher and the first requested sequence
/// number.
type First = (MemberIncarnation, u64);

/// A member's request for payloads, by the first that it lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Request {
    pub(crate) from: MemberIncarnation,
    pub(crate) first: First,
}

#[derive(Debug, Default)]
pub(crate) struct Responses {
    /// The rate limiter's state: the current second, and the number of responses sent in it.
    count: (u64, u32),
    /// The recent payload requests that got a large response: the requester, the first payload, and
    /// the response time.
    large: Vec<(Request, Duration)>,
    /// A large response that is on its way to this member, and its deadline.
    announced: Option<(First, Duration)>,
}

impl Responses {
    /// Whether a missing-payload request may be answered now, given the rate limit and the backoff
    /// for repeated large responses.
    pub(crate) fn admit(&mut self, now: Duration, request: Request) -> bool {
        if self.count.0 != now.as_secs() {
            self.count = (now.as_secs(), 0);
        }
        self.large.retain(|(_, at)| now < *at + LARGE_KEPT);
        // Each repetition doubles the pause, or the responses alone would fill a slow link.
        let mut earlier = self.large.iter().filter(|it| it.0 == request).zip(0..);
        let is_admitted = self.count.1 < RESPONSES_MAX
            && earlier.all(|((_, at), repeats)| now >= *at + REPEAT_AFTER * (1 << repeats));
        self.count.1 += u32::from(is_admitted);
        is_admitted
    }

    pub(crate) fn on_large_sent(&mut self, now: Duration, request: Request) {
        self.large.push((request, now));
    }

    pub(crate) fn on_announced(&mut self, now: Duration, first: First, time: Duration) {
        self.announced = Some((first, now + time.min(ANNOUNCED_TIME_MAX)));
    }

    pub(crate) fn on_arrived(&mut self, first: First) {
        self.announced.take_if(|(it, _)| *it == first);
    }

    pub(crate) fn is_announced(&self, now: Duration, first: First) -> bool {
        self.announced.is_some_and(|(it, until)| it == first && now < until)
    }
}
