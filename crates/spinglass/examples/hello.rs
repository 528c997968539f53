//! README.md's program: run it in as many terminals as you like, with or without an agent.

use spinglass::{Event, Keep, Node, Wanted};

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let node = Node::builder().seed_names(["127.0.0.1:7710"]).start().await?;
    let news = node.topic("news");
    let mut events = news.subscribe_to(Wanted::buffered().with_own());
    news.keep(Keep::Last(1));
    news.publish(format!("hello from {}", node.id())).await?;
    while let Some(event) = events.next().await {
        if let Event::Message(message) = event {
            println!("{}", String::from_utf8_lossy(&message.payload));
        }
    }
    Ok(())
}
