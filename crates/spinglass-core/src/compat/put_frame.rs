//! One function for each frame that [`Frame::encode`] appends as well. Released programs call them.

use alloc::vec::Vec;

use super::Frame;
use crate::id::{MemberId, TopicId};
use crate::members::detector::Verdict;
use crate::members::path::{PathAnswer, PathQuestion};
use crate::multicast::Solicit;
use crate::security::epochs::{KeyAsk, KeyGive};
use crate::table::object::{Ask, ObjectName};
use crate::table::query::Message;
use crate::table::{Inventory, RowKey, TableDigest, Want};
use crate::wire::frame::ReplyPort;

macro_rules! released {
    ($($name:ident($body:ident: $type:ty) = $frame:expr;)*) => {
        $(
            /// Encodes the argument as a frame and appends it to `buffer`.
            #[deprecated(note = "make a `Frame` and call its `encode`")]
            pub fn $name($body: $type, buffer: &mut Vec<u8>) {
                $frame.encode(buffer);
            }
        )*
    };
}

released! {
    put_solicit(solicit: &Solicit) = Frame::Solicit(solicit.clone());
    put_who_is(members: &[MemberId]) = Frame::WhoIs(members.into());
    put_what_topic(topics: &[TopicId]) = Frame::WhatTopic(topics.into());
    put_topic(text: &str) = Frame::Topic(text);
    put_table_digest(digest: &TableDigest) = Frame::TableDigest(digest.clone());
    put_inventory(inventory: &Inventory) = Frame::Inventory(inventory.clone());
    put_want(want: &Want) = Frame::Want(want.clone());
    put_probe(number: u64) = Frame::Probe(number);
    put_answer(number: u64) = Frame::Answer(number);
    put_doubt(subject: RowKey) = Frame::Doubt(subject);
    put_accusations(verdict: &Verdict) = Frame::Accusations(verdict.clone());
    put_whose(members: &[MemberId]) = Frame::Whose(members.into());
    put_key_ask(ask: &KeyAsk) = Frame::KeyAsk(ask.clone());
    put_key_give(give: &KeyGive) = Frame::KeyGive(give.clone());
    put_path_question(question: &PathQuestion) = Frame::PathQuestion(*question);
    put_path_answer(answer: &PathAnswer) = Frame::PathAnswer(*answer);
    put_query(message: &Message) = Frame::Query(message.clone());
    put_reply_port(port: ReplyPort) = Frame::ReplyPort(port);
    put_seek(name: ObjectName) = Frame::Seek(name);
    put_have(name: ObjectName) = Frame::Have(name);
    put_ask(ask: &Ask) = Frame::Ask(ask.clone());
}

/// Appends a frame that announces the sender to `buffer`.
#[deprecated(note = "make a `Frame` and call its `encode`")]
pub fn put_announce(buffer: &mut Vec<u8>) {
    Frame::Announce.encode(buffer);
}
