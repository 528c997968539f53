# shellcheck shell=bash
# `service render`.

test_a_template_indexes_instances_and_reads_keys() {
    agent a
    spinglass service add db --port 5432 --check none
    spinglass kv set app/service db
    echo '{{ service(key("app/service"))[0].port }} {{ key("app/mode") | default("off") }}' \
        '{{ keys("app/") | items | map("join", "=") | join(",") }}' >template
    prints '5432 off app/service=db' spinglass service render template -
    job render spinglass service render template out
    spinglass kv set app/mode on
    eventually prints '5432 on app/mode=on,app/service=db' cat out
    spinglass service remove db
    eventually matches 'has no working instance' alarms
    matches 5432 cat out
    spinglass service add db --port 5433 --check none
    eventually matches 5433 cat out
}

test_owner_mode_and_links_stay() {
    agent a
    echo new >template
    mkdir real
    install -o 1234 -g 4321 -m 640 /dev/null real/file
    ln -s real/file link
    spinglass service render template link --once
    prints 'new 1234:4321 640 real/file' echo "$(cat real/file) $(stat -c '%u:%g %a' real/file) $(readlink link)"
    prints file ls -A real
}

test_the_access_control_list_stays() {
    agent a
    echo new >template
    touch out
    # The owner may write, user 33 may read, and the group has no rights.
    local acl=0200000001000600ffffffff020004002100000004000000ffffffff10000400ffffffff20000000ffffffff
    python3 -c "import os; os.setxattr('out', 'system.posix_acl_access', bytes.fromhex('$acl'))"
    spinglass service render template out --once
    prints $acl python3 -c "import os; print(os.getxattr('out', 'system.posix_acl_access').hex())"
}

test_a_pipe_is_refused_as_the_output() {
    agent a
    echo new >template
    mkfifo out
    matches 'not a regular file' timeout -s KILL "$HANG_LIMIT" spinglass service render template out --once
}

test_a_reload_is_limited_and_retried() {
    agent a
    echo new >template
    fails spinglass service render template out --once --then false
    matches 'timed out' spinglass service render template out --once --then 'sleep 300' --then-timeout 200ms
    job render spinglass service render template out --then 'test -e fixed && echo x >>loaded'
    eventually matches 'the command failed' alarms
    touch fixed
    eventually fails matches proxy alarms
    spinglass service render template out --once --then 'echo x >>loaded'
    prints x cat loaded
}

test_a_slow_first_check_after_a_restart_empties_no_list() {
    mkdir services
    printf '[service.web]\nport = 80\ncheck = "run:sleep 3"\n' >services/web.toml
    echo '{{ service("web") | length }}' >template
    agent a --services-from services
    eventually prints 80 ports web
    job render spinglass service render template out --then 'cat out >>loaded'
    eventually test -s loaded
    stop a
    agent a --services-from services
    eventually prints 80 ports web
    prints 1 cat loaded
}

test_an_edited_template_applies_unless_it_is_invalid() {
    agent a
    spinglass kv set mode on
    echo 'one {{ key("mode") }}' >template
    job render spinglass service render template out
    eventually prints 'one on' cat out
    echo 'two {{ key("mode") }}' >template
    eventually prints 'two on' cat out
    echo '{% for %}' >template
    eventually matches 'former text of template stays' alarms
    spinglass kv set mode off
    eventually prints 'two off' cat out
}

test_a_mounted_file_is_written_and_reloaded_even_in_a_read_only_folder() {
    agent a
    mkdir conf
    touch conf/file
    echo 'a longer, older text' >outside
    mount --bind conf conf
    mount --bind outside conf/file
    echo one >template
    spinglass service render template conf/file --once --then 'cat outside >>loaded'
    prints file ls -A conf
    mount -o remount,bind,ro conf
    echo two >template
    job render spinglass service render template conf/file \
        --then 'test -e fixed && cat outside >>loaded'
    eventually matches 'the command failed' alarms
    touch fixed
    eventually prints 'one two' xargs -a loaded
}

test_a_macro_without_an_end_is_an_error() {
    echo '{% macro again() %}{{ again() }}{% endmacro %}{{ again() }}' >template
    matches 'recursion limit' fails spinglass service render template -
}
