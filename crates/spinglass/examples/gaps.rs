//! A slow subscriber delays no other, and learns what it missed, in its place in the stream.

use spinglass::{Event, Node};

const MESSAGES: u32 = 100_000;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let sender = Node::builder().start().await?;
    // Room for a hundred events only; the default is a thousand times that.
    let receiver = Node::builder().seeds([sender.local_addr()]).subscription_limits(100, 1 << 20);
    let receiver = receiver.start().await?;
    let mut ticks = receiver.group("ticks").subscribe();
    sender.wait_for_members(2).await?;
    receiver.wait_for_members(2).await?;

    // No subscriber reads while all of this is sent, and the sender does not notice.
    let group = sender.group("ticks");
    for tick in 0..MESSAGES {
        group.publish(tick.to_string()).await?;
    }
    group.flush().await?;

    let (mut received, mut missed) = (0, 0);
    while received + missed < u64::from(MESSAGES) {
        match ticks.next().await {
            Some(Event::Message(_)) => received += 1,
            Some(Event::Lagged(lagged)) => {
                println!(
                    "after {received}: missed {} messages, {} bytes",
                    lagged.messages, lagged.bytes
                );
                missed += lagged.messages;
            }
            // Reports packets that the network lost, and that no member has any more.
            Some(Event::Gap(gap)) => println!("after {received}: {} packets lost", gap.packets),
            // Members that come and go, and members that were proven to lie.
            Some(_) => (),
            None => break,
        }
    }
    println!("heard {received}, was told that it missed {missed}, of {MESSAGES}");
    Ok(())
}
