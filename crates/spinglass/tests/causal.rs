//! Replies never come before what they reply to, though a fifth of all packets is lost.

use std::collections::BTreeSet;
use std::time::Duration;

use spinglass::{Causal, Node};
use spinglass_testbed::patiently;
use tokio::time::timeout;

use crate::common::members;

const QUESTIONS: usize = 40;
const GREETING: &str = "hello";

/// Returns the next message, skipping the greetings that the test sends to confirm subscriptions.
async fn read(chat: &mut Causal) -> String {
    patiently(async {
        loop {
            let message = chat.next().await.expect("the node is running");
            if message.payload != GREETING {
                return String::from_utf8(message.payload.to_vec()).expect("UTF-8 payload");
            }
        }
    })
    .await
}

/// Sends greetings until each member has received one from every other: then all are subscribed.
async fn greet(chats: &mut [Causal]) {
    let others = chats.len() - 1;
    let mut senders = vec![BTreeSet::new(); chats.len()];
    while senders.iter().any(|senders| senders.len() < others) {
        for (chat, senders) in chats.iter_mut().zip(&mut senders) {
            chat.publish(GREETING).await.expect("publish succeeds");
            while let Ok(message) = timeout(Duration::from_millis(20), chat.next()).await {
                senders.insert(message.expect("the node is running").stream.sender);
            }
        }
    }
}

#[tokio::test]
async fn causal_order_delivers_each_question_before_its_answer_despite_packet_loss() {
    let nodes: Vec<Node> = members(3, |at, builder| builder.drop_probability(0.2, at as u64)).await;
    let mut chats: Vec<Causal> = nodes.iter().map(|node| node.group("chat").causal()).collect();
    patiently(greet(&mut chats)).await;
    let [asks, answers, reads] = &mut chats[..] else { panic!("three") };
    let reading = async {
        let mut asked = 0;
        for _ in 0..2 * QUESTIONS {
            let text = read(reads).await;
            let (kind, number) = text.split_once(' ').expect("the message has two words");
            let number: usize = number.parse().expect("valid number");
            match kind {
                "question" => asked = number,
                _ => assert!(asked >= number, "{text} came before its question"),
            }
        }
    };
    let answering = async {
        for _ in 0..QUESTIONS {
            let question = read(answers).await;
            answers
                .publish(question.replace("question", "answer"))
                .await
                .expect("publish succeeds");
        }
    };
    let asking = async {
        for number in 0..QUESTIONS {
            asks.publish(format!("question {number}")).await.expect("publish succeeds");
            assert_eq!(read(asks).await, format!("answer {number}"));
        }
    };
    tokio::join!(reading, answering, asking);
}
