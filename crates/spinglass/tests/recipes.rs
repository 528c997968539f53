//! Runs the table's examples, which check their own results, and parses the SQL in
//! docs/guides/table-recipes.md.

#![expect(clippy::duplicate_mod, reason = "each example is a program, with its own copy")]

#[path = "../examples/barrier.rs"]
mod barrier;
#[path = "../examples/find_resource.rs"]
mod find_resource;
#[path = "../examples/lock.rs"]
mod lock;
#[path = "../examples/send_where.rs"]
mod send_where;
#[path = "../examples/vote.rs"]
mod vote;

use spinglass_core::table::{Function, Query};

#[test]
fn the_find_resource_example_finds_a_resource_by_descending_the_zone_tree() {
    find_resource::main().unwrap();
}

#[test]
fn in_the_barrier_example_no_member_passes_before_all_have_arrived() {
    barrier::main().unwrap();
}

#[test]
fn the_lock_example_has_one_holder_at_a_time() {
    lock::main().unwrap();
}

#[test]
fn in_the_vote_example_all_members_see_the_same_outcome() {
    vote::main().unwrap();
}

#[test]
fn the_send_where_example_reaches_the_matching_members() {
    send_where::main().unwrap();
}

#[test]
fn the_sql_in_the_table_recipes_guide_parses() {
    let page = include_str!("../../../docs/guides/table-recipes.md");
    let blocks = page.split("```sql\n").skip(1).filter_map(|rest| rest.split("```").next());
    let mut read = 0;
    for sql in blocks {
        let is_query = sql.contains("FROM hosts");
        let error = if is_query { Query::parse(sql).err() } else { Function::parse(sql).err() };
        assert_eq!(error, None, "{sql}");
        read += 1;
    }
    assert_eq!(read, 7);
}
