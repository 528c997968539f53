//! Scenarios with real programs, written as shell functions: `run.sh` runs one by hand.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::machines::require::{Need, clients, require};
use crate::services::proxies::envoy;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/scenarios");

fn run(file: &str, scenario: &str, programs: &[&str]) {
    let programs =
        programs.iter().chain(&["curl", "python3"]).map(|program| Need::Program(program));
    if !require(&programs.chain([Need::Namespaces]).collect::<Vec<_>>()) {
        return;
    }
    if file == "postgres" {
        // A primary whose health check times out steps down.
        spinglass_testbed::raise_priority();
    }
    let mut command = Command::new("bash");
    command.arg(Path::new(FOLDER).join("run.sh")).stdin(Stdio::null());
    command.args([env!("CARGO_BIN_EXE_spinglass"), file, scenario]);
    // Debian has no packages of these.
    match scenario.split('_').next() {
        Some("envoy") => {
            let Some(envoy) = envoy() else { return };
            command.env("ENVOY", envoy);
        }
        Some(program @ ("traefik" | "coredns")) => {
            let folder = clients().unwrap_or_default().join("conda/bin");
            let about = format!("{program}, which `cargo xtask test` installs by micromamba");
            if !require(&[Need::Other(&about, folder.join(program).exists())]) {
                return;
            }
            let path = std::env::var("PATH").unwrap_or_default();
            command.env("PATH", format!("{path}:{}", folder.display()));
        }
        _ => (),
    }
    assert!(command.status().expect("bash runs").success());
}

macro_rules! scenarios {
    ($($file:ident $programs:tt { $($scenario:ident)* })*) => {
        $(mod $file {
            $(#[test]
            fn $scenario() {
                super::run(stringify!($file), stringify!($scenario), &$programs);
            })*
        })*

        #[test]
        fn all_scenarios_are_listed_and_pass_shellcheck() {
            $(let script = include_str!(concat!(stringify!($file), ".sh"));
            assert_eq!(script.matches("\ntest_").count(), [$(stringify!($scenario)),*].len());)*
            if require(&[Need::Program("shellcheck")]) {
                let mut lint = Command::new("shellcheck");
                lint.args(["run.sh", "../../../../deploy/postgresql/pack"]).current_dir(FOLDER);
                lint.arg("../../../spinglass-testbed/src/wait.sh");
                lint.args([$(concat!(stringify!($file), ".sh")),*]);
                assert!(lint.status().expect("shellcheck runs").success());
            }
        }
    };
}

scenarios! {
    accounts ["psql", "setpriv"] {
        two_accounts_do_not_become_one_fleet
        commands_without_an_agent_reach_only_their_own_account
        another_account_gets_only_health_metrics_and_discovery
        the_agents_group_reads_and_root_writes
        the_token_admits_another_account
    }
    defaults ["mosquitto_pub", "prometheus"] {
        all_that_commands_have_confirmed_outlasts_a_crash
        the_later_of_a_setting_and_a_command_holds
        an_agent_that_was_away_brings_back_no_removed_summary
        three_agents_each_find_their_own_directory
        the_directory_follows_whether_there_is_a_key_but_not_its_content
        systemd_and_xdg_choose_the_place
        memory_alone_takes_an_option_or_a_variable
        an_agent_that_cannot_create_its_directory_names_both_ways_out
        a_full_disk_raises_an_alarm_and_refused_writes_are_tried_again
        paths_in_a_settings_file_start_at_its_directory
        commands_wait_for_an_agent_that_is_away
        doctor_fails_while_the_agent_is_down
        a_subscription_that_mqtt_has_confirmed_outlasts_a_crash
        a_guard_has_its_host_name_after_a_restart
        members_of_nested_regions_raise_an_alarm
        one_loss_fires_an_alert_and_stays_until_it_is_dismissed
    }
    dns ["dig"] {
        names_of_consul_and_their_parents_exist
        a_silent_region_is_a_server_failure
        classes_opcodes_and_edns_follow_the_rfcs
        other_machines_need_permission_and_have_a_rate
        coredns_forwards_as_documented
    }
    host ["flock", "mosquitto_pub", "setpriv"] {
        commands_ignore_a_socket_that_another_user_has_planted
        another_user_cannot_take_the_agents_socket
        other_users_can_neither_read_nor_lock_the_agents_files
        pages_of_other_sites_cannot_load_the_api
        a_flag_overrides_the_images_environment
        the_remote_api_needs_the_token_for_every_request
    }
    journals ["psql"] {
        a_name_continues_at_another_agent_and_a_second_reader_takes_over
        a_sender_with_an_id_and_a_reader_outlive_their_agent
        a_journal_is_exported_deleted_and_imported
        http_publishes_reads_and_acknowledges
        an_agent_without_a_disk_acknowledges_nothing
        an_ordered_topic_pauses_without_a_quorum_and_outlives_all_agents
        a_replaced_reader_does_not_take_its_name_back
        the_demo_loses_a_holder_and_no_message
    }
    queues ["curl", "psql"] {
        failed_jobs_are_listed_retried_and_discarded_after_a_crash
        a_reader_whose_pipe_is_closed_leaves_its_job_to_others
        a_command_is_killed_at_its_deadline_and_retried
        ordered_messages_reach_queue_groups
        the_files_of_format_1_open
        durable_jobs_outlive_their_publishers_disk
    }
    messages ["curl", "nft", "psql"] {
        each_reader_gets_the_latest_value_of_each_key
        a_short_lived_sender_reaches_a_new_reader_after_many_departures
        send_works_without_an_agent_only_where_none_has_run
        handlers_get_each_message_in_their_format
        a_once_handler_runs_after_the_program_was_replaced
        a_handler_learns_of_a_gap
        a_handler_resumes_after_a_restart
        a_once_handler_resumes_after_a_restart
        a_once_handler_does_not_repeat_runs_that_the_store_has_forgotten
        retained_messages_and_items_outlive_a_crash
        keep_0_removes_retained_messages
        messages_that_a_full_disk_refused_are_a_gap_after_a_restart
        an_unreadable_history_fails_sends_until_it_is_repaired
        lag_shows_a_paused_reader_which_loses_nothing
        sql_shows_the_size_and_age_of_the_history
        an_alarm_names_a_reader_that_is_half_the_history_behind
        an_alarm_reports_that_the_positions_of_handlers_cannot_be_saved
        clients_that_read_a_little_count_as_reading
        a_new_agent_reports_all_machines_as_joining
        a_busy_send_continues_after_a_clean_restart
        a_busy_send_reports_what_a_crashed_agent_may_have_lost
        send_succeeds_only_once_a_long_backlog_is_sent
        a_handler_runs_for_a_pattern
        a_handler_misses_no_machine_that_joins_while_it_runs
        a_retained_message_arrives_after_a_short_outage
        a_reader_gets_the_retained_messages_of_many_topics
        send_fails_if_the_agent_stops_before_its_backlog_is_sent
    }
    operator ["nft", "pgrep", "psql", "openssl"] {
        machines_have_names_and_services_are_seen_everywhere
        one_failing_instance_gives_one_verdict_everywhere
        a_service_whose_machines_have_failed_is_failing_until_they_are_forgotten
        a_machine_that_returns_while_an_agent_is_down_is_no_longer_failed_there
        the_file_of_failed_machines_is_reported_if_damaged_and_written_again_if_refused
        check_config_refuses_what_a_start_refuses
        recv_waits_for_an_agent_with_a_key
        all_front_ends_report_a_lost_quorum_as_unavailable
        send_fails_for_lines_from_before_an_agent_with_a_key
        failures_have_codes_and_a_frozen_agent_is_reported
        keygen_refuses_to_overwrite_its_own_input_or_output
        concurrent_revocations_are_all_on_the_list
        revoking_a_renewal_also_revokes_the_earlier_certificates
        an_authority_never_overwrites_its_own_key
        a_failed_reissue_keeps_the_former_key_and_certificate
        an_appended_setting_gets_a_warning
        process_1_reaps_orphans_and_stops_cleanly
        an_adhoc_link_that_drops_large_frames_raises_an_alarm
        adhoc_alarms_name_the_kernels_filters
        all_keys_are_deleted_on_request
        the_agents_rules_limit_an_sql_login
    }
    postgres ["dig", "pg_lsclusters", "systemd-analyze"] {
        only_the_named_database_is_promoted_and_the_other_is_moved_aside
        a_failed_follow_keeps_the_data_and_a_former_primary_is_rewound
        a_standby_that_was_away_is_refused_until_it_has_caught_up
        a_standby_is_listed_only_once_commits_wait_for_it
        commits_go_on_without_the_standby_though_the_store_is_slow
        a_standby_is_not_listed_while_synchronous_commit_is_off
        a_server_starts_with_a_logging_collector_and_after_a_long_recovery
        the_documented_units_start_a_primary
    }
    proxies ["dig", "haproxy", "nginx"] {
        haproxy_follows_the_catalogue
        envoy_follows_the_catalogue
        traefik_follows_the_catalogue
        nginx_follows_the_catalogue
        traefik_applies_weights
        a_tag_selects_instances_for_proxies_templates_and_http
        haproxy_gets_the_last_servers_after_a_reload_without_an_agent
        traefik_fails_over_to_another_region
        haproxy_follows_with_each_algorithm_and_after_reloads
        haproxy_gets_what_can_be_applied_and_an_alarm_names_the_rest
    }
    registration ["dig", "nginx", "openssl", "systemctl"] {
        an_edited_and_renamed_file_changes_its_instance_in_place
        slow_checks_delay_nothing_and_lose_nothing
        commands_are_visible_at_once_and_outlast_a_crash
        alarms_last_and_a_damaged_state_is_not_overwritten
        checks_go_to_the_address_that_clients_get
        https_checks_verify_and_send_method_and_headers
        reasons_are_current_and_those_of_the_program
        a_policy_does_not_bring_back_a_failing_instance
        an_invalid_file_that_is_renamed_keeps_its_services_and_drains
    }
    render ["dig"] {
        a_template_indexes_instances_and_reads_keys
        an_edited_template_applies_unless_it_is_invalid
        owner_mode_and_links_stay
        the_access_control_list_stays
        a_pipe_is_refused_as_the_output
        a_mounted_file_is_written_and_reloaded_even_in_a_read_only_folder
        a_macro_without_an_end_is_an_error
        a_reload_is_limited_and_retried
        a_slow_first_check_after_a_restart_empties_no_list
    }
    unix ["psql"] {
        streaming_commands_end_with_their_reader
        a_reader_that_ends_takes_no_further_message
        a_raw_value_comes_back_byte_for_byte
        a_skipped_service_file_is_named_once
        the_guard_counts_long_lines_and_reports_those_that_it_skips
    }
    voters ["nft"] {
        agents_of_one_machine_tolerate_no_failure
        only_servers_vote_through_a_rolling_restart
        a_keeper_keeps_its_vote_at_a_signal_and_gives_it_up_when_it_leaves
        a_report_of_kv_recover_changes_nothing
        new_servers_restore_a_backup_for_running_and_returning_clients
        senders_do_not_keep_a_lone_agent_from_founding_its_store
        no_failure_is_promised_while_a_follower_does_not_hear_another_keeper
    }
}
