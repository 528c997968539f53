//! The MQTT broker with real agents and clients, in namespaces of their own: a module for each
//! script, and a test for each of its cases.
//!
//! Each script also runs alone, as root: `python3 -B SCRIPT BINARY [PART OF A NAME ...]`. It then
//! runs its cases concurrently; `--list` prints them. `compare.py` needs the Python in
//! `target/clients`. `cargo xtask bars` runs `benchmark.py`.

use std::collections::BTreeSet;
use std::process::Command;

use crate::machines::require::{Need, clients, require};

/// Runs one of the MQTT Python test scripts, asserts that it succeeds, and returns its standard
/// output.
fn python(script: &str, options: &[&str]) -> String {
    let script = format!("{}/tests/mqtt/{script}.py", env!("CARGO_MANIFEST_DIR"));
    let mut python = Command::new(clients().expect("clients are installed").join("bin/python"));
    python.args(["-B", &script, env!("CARGO_BIN_EXE_spinglass")]).args(options);
    let output = python.output().expect("Python starts");
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    text
}

fn run(script: &str, case: &str, programs: &[&str]) {
    let mut needs = vec![Need::Namespaces, Need::Clients];
    needs.extend(programs.iter().copied().map(Need::Program));
    if require(&needs) {
        print!("{}", python(script, &["--case", case]));
    }
}

fn assert_listed(script: &str, tests: &[&str]) {
    let cases = python(script, &["--list"]);
    let (cases, tests) = (BTreeSet::from_iter(cases.lines()), tests.iter().copied().collect());
    let differing: Vec<_> = cases.symmetric_difference(&tests).collect();
    assert!(differing.is_empty(), "only in {script}.py or only in main.rs: {differing:?}");
}

macro_rules! cases {
    ($($script:ident $programs:tt { $($case:ident)* })*) => {
        $(mod $script {
            $(#[test]
            fn $case() {
                super::run(stringify!($script), stringify!($case), &$programs);
            })*
        })*

        #[test]
        fn every_case_in_the_mqtt_python_scripts_is_registered_as_a_rust_test() {
            if require(&[Need::Clients]) {
                $(assert_listed(stringify!($script), &[$(stringify!($case)),*]);)*
            }
        }
    };
}

cases! {
    compare ["haproxy", "mosquitto", "mosquitto_pub", "mosquitto_passwd", "node", "openssl"] {
        broker_statistics each_qos large_packet large_payload long_topic manual no_login
        no_subscriber overlapping_filters payloads persistent_session properties_and_mixed_versions
        qos_2_subscription reserved_topic retained_messages rights_filter_deliveries
        same_id_for_two_users session_at_another_agent shared_subscription takeover_at_another_agent
        unauthorized_filter unauthorized_publish wildcards wills wrong_password
    }
    failures [] {
        a_connected_device_is_online_again_after_the_heal
        a_device_that_moved_after_a_kill_is_online
        a_device_that_moved_in_a_partition_is_online
        a_full_disk_raises_an_alarm_and_is_written_again_later
        a_light_publisher_does_not_wait_behind_a_heavy_one
        a_new_agent_is_ready_only_with_all_retained_messages
        a_new_agent_serves_clients_while_it_fetches_retained_messages
        a_quick_restart_does_not_swallow_wills
        a_resumed_agent_does_not_act_for_a_device_that_has_moved
        a_stopping_agent_notifies_clients_and_publishes_wills
        acknowledged_messages_outlast_a_kill_in_a_partition
        an_old_disk_does_not_bring_back_a_deleted_message
        each_will_goes_out_once_after_a_kill
        light_traffic_outlasts_a_partition
        lost_messages_are_reported
        other_clients_get_no_will_of_a_device_that_has_stayed
        retained_messages_agree_after_a_partition
        retained_messages_outlive_their_agent_without_disks
        retained_messages_survive_a_restart_of_all
        the_latest_write_wins_under_random_failures
    }
    fleet ["mosquitto_passwd", "openssl"] {
        a_group_outlives_the_agent_of_a_member
        a_message_that_is_too_large_for_a_client_is_passed_on_or_counted
        a_reload_ends_only_denied_subscriptions_and_removed_users
        a_tls_listener_refuses_plain_clients
        a_topic_stays_in_order_when_its_only_subscriber_leaves_during_a_backlog
        each_group_gets_each_message_once
        each_topic_stays_in_order_across_an_outage_of_its_only_subscriber
        five_hundred_filters_match_both_kinds_of_messages
        fleet_rules_narrow_a_users_rights
        mqtt_messages_reach_native_clients
        native_messages_reach_mqtt_clients
        one_of_two_simultaneous_connections_survives
        native_subscribers_receive_any_number_of_topics
        takeover_moves_the_session_and_a_clean_start_discards_it
        devices_with_a_first_level_each_cross_regions
        a_region_gets_only_the_levels_that_its_clients_want
        other_clients_read_past_mqtt_messages_and_journals_keep_them
        unacknowledged_jobs_go_to_a_member_at_another_agent
    }
    limits [] {
        a_client_that_ignores_answers_takes_bounded_memory
        a_full_queue_keeps_its_oldest_messages
        a_long_queue_lies_on_disk_and_follows_its_client
        a_subscriber_that_never_reads_costs_one_queue
        announced_sizes_reserve_no_memory
        connections_are_limited
        damaged_packets_harm_nobody
        oversized_packets_are_refused_by_their_header
        stalled_packets_take_bounded_memory
        subscriptions_are_limited
        the_largest_packet_crosses_agents
        topics_and_properties_are_limited
    }
    listeners ["mosquitto", "mosquitto_passwd", "openssl"] {
        a_default_bridge_works_in_both_directions_without_echoes
        a_version_1_certificate_is_refused_with_its_cause
        clients_that_keep_taking_one_id_from_each_other_are_logged
        clients_log_in_by_password_by_certificate_or_anonymously
        statistics_answer_at_once_and_follow_changes
    }
    sessions ["haproxy", "mosquitto_passwd", "openssl"] {
        a_crashed_agent_fetches_what_its_sessions_have_missed
        a_shared_backlog_outlasts_a_stop_of_all_agents_at_once
        a_shared_backlog_outlasts_a_crash_right_after_its_pubacks
        a_stopping_agent_saves_the_shared_messages_that_a_dead_member_had_accepted
        a_rolling_restart_behind_a_balancer_loses_nothing
        a_session_survives_a_stop_and_a_crash_with_its_open_deliveries
        a_shared_subscription_moves_and_restarts_with_its_session
        a_stopping_agent_without_a_disk_hands_its_sessions_over
        a_stopping_agent_leaves_its_shared_backlog_with_an_absent_member
        an_unreachable_session_is_rebuilt_and_gets_the_rest_after_the_heal
        a_dead_agent_behind_a_balancer_loses_nothing_without_a_notice
        a_partition_behind_a_balancer_loses_nothing_without_a_notice
        an_unseen_restart_without_a_disk_is_a_gap
        an_unused_session_returns_to_its_restarted_agent
    }
    standards ["mosquitto_passwd", "openssl"] {
        aliases_end_with_the_connection answers_fit_a_small_packet_size assigned_client_ids
        clean_session_is_not_inherited_by_takeover clean_start_discards_the_session
        connack_comes_first coverage delivery_has_the_lower_qos disconnect_discards_the_will
        disconnect_shortens_the_session empty_client_id_needs_a_clean_session empty_payload_deletes
        first_packet invalid_filters invalid_shared_filters keep_alive later_packet
        latest_retained_message_is_kept leading_wildcard_skips_dollar_topics
        lengths_around_each_boundary long_client_id malformed_disconnect_keeps_the_will
        message_above_the_clients_limit_is_skipped no_local no_problem_information order_is_kept
        overlapping_filters packets_need_not_align_with_frames portable_client_ids
        properties_are_forwarded qos_1_identifier_is_free_after_puback qos_2_completes_after_expiry
        qos_2_delivery_repeats_only_its_last_step qos_2_shared_delivery_stays_with_its_member
        qos_2_identifier_is_free_after_a_refusal qos_2_is_forwarded_once queued_messages_expire
        receive_maximum reconnecting_cancels_a_delayed_will refused_connect_has_no_effect
        rejected_message_is_not_sent_again rejected_shared_message_goes_to_nobody_else
        requested_will_has_its_properties retain_as_published retain_handling
        retained_message_outlives_the_session retained_messages_expire retained_will
        same_filter_replaces_the_subscription second_connect session_expires_and_releases_its_will
        session_lasts_while_connected session_resumes shared_delivery_respects_the_granted_qos
        started_delivery_survives_unsubscribe suback_has_a_code_for_each_filter takeover
        takeover_at_the_same_agent_publishes_the_will text_frame_ends_the_connection topic_aliases
        topics_are_not_normalized unacknowledged_messages_are_sent_again unauthorized_publish
        unknown_authentication_method unknown_version unsubscribe_compares_the_text wildcards
        will_is_delayed will_is_published_once wrong_protocol_name
    }
}
