//! The wait until a topic's messages have left the queues, however many others follow them.

use spinglass_core::{Node as CoreNode, TopicId};
use tokio::sync::oneshot;

use super::inbox::{Command, Inbox, Mark};

/// Waits until the messages that were published on a topic are sent. `None` if the node has
/// stopped.
pub async fn flush_topic(inbox: &Inbox, topic: TopicId) -> Option<()> {
    let (flush, flushed) = TopicFlush::new(topic, inbox);
    inbox.command(Command::FlushTopic(flush)).ok()?;
    flushed.await.ok()
}

#[derive(Debug)]
pub struct TopicFlush {
    topic: TopicId,
    stage: Stage,
    done: oneshot::Sender<()>,
}

#[derive(Debug, Clone, Copy)]
enum Stage {
    /// Some of the messages may be in the inbox, before this mark.
    Inbox(Mark),
    /// The core must have sent so many of the topic's messages.
    Core(u64),
}

impl TopicFlush {
    fn new(topic: TopicId, inbox: &Inbox) -> (Self, oneshot::Receiver<()>) {
        let (done, flushed) = oneshot::channel();
        (Self { topic, stage: Stage::Inbox(inbox.mark()), done }, flushed)
    }

    /// Whether the wait is over. `between` counts a topic's messages between the inbox and the
    /// core.
    pub(super) fn poll(
        &mut self,
        inbox: &Inbox,
        node: &CoreNode,
        between: impl Fn(TopicId) -> usize,
    ) -> bool {
        let (progress, between) = (node.send_progress(self.topic), between(self.topic) as u64);
        if matches!(self.stage, Stage::Inbox(mark) if inbox.has_passed(mark)) {
            self.stage = Stage::Core(progress.published + between);
        }
        // The core's counts begin anew after an idle time, and it may refuse a message.
        let is_empty = progress.sent == progress.published && between == 0;
        self.done.is_closed()
            || matches!(self.stage, Stage::Core(count) if progress.sent >= count || is_empty)
    }

    pub(super) fn finish(self) {
        // The caller may have stopped waiting.
        let _ = self.done.send(());
    }
}
