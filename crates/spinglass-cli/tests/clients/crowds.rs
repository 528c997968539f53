//! No crowd of clients ends an agent, or locks others out without an error.

use super::run_python;

fn run_crowds(names: &[&str]) {
    run_python("with_crowds.py", &[&[env!("CARGO_BIN_EXE_spinglass")], names].concat());
}

#[test]
fn every_listener_serves_a_thousand_clients_and_lets_no_further_one_wait() {
    run_crowds(&[
        "every_listener_serves_a_thousand_and_refuses_past_its_limit",
        "idle_http_connections_make_room",
        "a_thousand_subscribers_that_read_get_all_of_a_backlog",
    ]);
}

#[test]
fn a_subscriber_that_does_not_read_holds_up_no_other_reader_of_its_history() {
    run_crowds(&["one_that_does_not_read_holds_up_no_other"]);
}

#[test]
fn unread_answers_stay_within_the_budget() {
    run_crowds(&["unread_sql_answers", "unread_item_watches"]);
}

#[test]
fn unread_subscriptions_and_unfinished_requests_stay_within_the_budget() {
    run_crowds(&["unread_subscriptions", "unread_long_messages", "unfinished_requests"]);
}

#[test]
fn readers_of_journals_stay_within_the_budget() {
    run_crowds(&["unread_journals", "unread_long_journal_messages"]);
}

#[test]
fn unfinished_messages_and_unread_values_stay_within_the_budget() {
    run_crowds(&["unfinished_web_socket_messages", "unfinished_messages", "unread_values"]);
}

#[test]
fn large_writes_values_and_jobs_stay_within_the_budget() {
    run_crowds(&["concurrent_large_writes", "unread_key_watches", "a_long_job_for_many_groups"]);
}

#[test]
fn stalled_workers_and_all_limits_of_mqtt_stay_within_the_memory() {
    run_crowds(&["stalled_workers_of_many_topics", "every_limit_of_mqtt_beside_a_full_budget"]);
}
