//! A vote: each agent's row has its ballot, and the root has the sums. A decision needs the votes
//! of more than half of the electorate, so all agents see the same one, at any time.

mod common;

use common::{Outcome, number, root_until, start};
use spinglass::{Node, Row, ZonePath};

/// The electorate: names, regions and votes.
const ELECTORATE: [(&str, &str, &str); 5] = [
    ("ada", "/usa/ithaca", "yes"),
    ("bob", "/usa/boston", "no"),
    ("cid", "/usa/boston", "yes"),
    ("dan", "/eu/paris", "no"),
    ("eve", "/eu/paris", "yes"),
];

/// The summary function that counts votes. It reads ballots from agents' rows, and partial sums
/// from zones' rows.
const TALLY: &str = "\
    SELECT SUM(COALESCE(yes, CASE WHEN ballot = 'yes' THEN 1 ELSE 0 END)) AS yes, \
           SUM(COALESCE(votes, CASE WHEN ballot IS NULL THEN 0 ELSE 1 END)) AS votes \
    FROM zone";

#[derive(Debug, PartialEq, Eq)]
enum Decision {
    Accepted,
    Rejected,
}

#[tokio::main(flavor = "current_thread")]
pub(crate) async fn main() -> Outcome {
    let nodes = start(&ELECTORATE.map(|(name, region, _)| (name, region))).await?;
    nodes[0].table().install(&ZonePath::root(), "tally", TALLY).await?;
    for (node, (name, _, ballot)) in nodes.iter().zip(ELECTORATE) {
        // Votes are final: if one could be withdrawn, agents could see two decisions.
        node.table().set("ballot", ballot).await?;
        println!("{name} votes {ballot}");
    }
    for (node, (name, ..)) in nodes.iter().zip(ELECTORATE) {
        let decision = await_decision(node).await?;
        println!("{name} sees: {decision:?}");
        assert_eq!(decision, Decision::Accepted);
    }
    // All have voted once as many votes are in as there are members.
    let root = root_until(&nodes[0], |root| number(root, "votes") == number(root, "nmembers"));
    let root = root.await?;
    println!("{} of {} said yes", number(&root, "yes"), number(&root, "votes"));
    assert_eq!((number(&root, "yes"), number(&root, "votes")), (3, 5));
    Ok(())
}

async fn await_decision(node: &Node) -> Outcome<Decision> {
    let root = root_until(node, |root| decided(root).is_some()).await?;
    Ok(decided(&root).ok_or("it was decided a moment ago")?)
}

/// Returns the decision once it has a majority of the whole electorate. Counting only visible
/// agents would let each side of a network partition decide.
fn decided(root: &Row) -> Option<Decision> {
    let (yes, votes) = (number(root, "yes"), number(root, "votes"));
    let is_majority = |votes: i64| votes * 2 > ELECTORATE.len() as i64;
    if is_majority(yes) {
        Some(Decision::Accepted)
    } else if is_majority(votes - yes) {
        Some(Decision::Rejected)
    } else {
        None
    }
}
