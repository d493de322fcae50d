# shellcheck shell=bash
# Declares, selects, runs and counts stages. Sourced by tests/run, which lists the stages and their order.
#
# Each stage writes its output to $logs/NAME.log and its outcome to $results/NAME, so that stages can run in background lanes.

stages=()
declare -A group_of=() limit_of=() needs_of=() command_of=() selected=()
stage_pid='' lane_pid='' in_lane=''

# stage GROUP NAME LIMIT NEEDS COMMAND...: declares a stage. NEEDS lists the stages that must have passed before it.
stage() {
    stages+=("$2")
    group_of[$2]=$1 limit_of[$2]=$3 needs_of[$2]=$4
    command_of[$2]=$(printf '%q ' "${@:5}")
}

list_stages() {
    local name
    for name in "${stages[@]}"; do
        printf '%-8s %-28s %s\n' "${group_of[$name]}" "$name" "${command_of[$name]}"
    done
}

select_stage() {
    local needed
    selected[$1]=yes
    for needed in ${needs_of[$1]}; do select_stage "$needed"; done
}

# Selects a group, a stage, or all parts (NAME.PART) of a stage, and what they need. Fails if nothing has this name.
select_by_name() {
    local name found=''
    for name in "${stages[@]}"; do
        if [[ $1 == "$name" || $1 == "${name%%.*}" || $1 == "${group_of[$name]}" ]]; then
            select_stage "$name"
            found=yes
        fi
    done
    [ -n "$found" ]
}

# begin_run LOGS RESULTS: empties both directories and takes over the signals.
begin_run() {
    logs=$1 results=$2 run_began=$SECONDS
    rm -rf "$logs" "$results"
    mkdir -p "$logs" "$results"
    trap stop_stages INT TERM HUP
}

# `timeout` passes the signal on to every process of its stage; a lane passes it on to its own `timeout`.
stop_stages() {
    local pid
    trap '' INT TERM HUP
    for pid in $stage_pid $lane_pid; do kill -TERM "$pid" 2>/dev/null; done
    for pid in $stage_pid $lane_pid; do wait "$pid"; done
    exit 130
}

has_passed() {
    [[ -f $results/$1 && $(<"$results/$1") == *' ok' ]]
}

# record_result NAME SECONDS EXIT_CODE: counts cargo's "N passed; N failed" and our own "NAME: N passed, N failed". A stage without
# such lines is one check. A stage that fails without a failed test, or whose tests number zero, is one failure.
record_result() {
    local name=$1 seconds=$2 code=$3 passed=0 failed=0 counted='' outcome=ok line
    while IFS= read -r line; do
        if [[ $line =~ ([0-9]+)\ passed[\;,]\ ([0-9]+)\ failed ]]; then
            counted=yes passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2]))
        fi
    done < <(grep -aE '^(test result: |[a-z-]+: [0-9]+ passed, )' "$logs/$name.log")
    if [ "$code" -eq 124 ]; then
        outcome="FAILED: took longer than ${limit_of[$name]}"
    elif [ "$code" -ne 0 ] || [ "$failed" -ne 0 ]; then
        outcome="FAILED: exit code $code"
    elif [ -z "$counted" ]; then
        passed=1
    elif [ "$passed" -eq 0 ]; then
        outcome='FAILED: ran no test'
    fi
    if [ "$outcome" != ok ] && [ "$failed" -eq 0 ]; then failed=1; fi
    echo "$seconds $passed $failed $outcome" >"$results/$name"
}

run_stage() {
    local name=$1 began=$SECONDS log=$logs/$1.log needed viewer='' code
    for needed in ${needs_of[$name]}; do
        if ! has_passed "$needed"; then
            echo "0 0 1 FAILED: needs $needed" >"$results/$name"
            return
        fi
    done
    printf '\n=== %s: %s\n' "$name" "${command_of[$name]}"
    : >"$log"
    timeout -k 20 "${limit_of[$name]}" bash -c "${command_of[$name]}" >>"$log" 2>&1 </dev/null &
    stage_pid=$!
    tail -n +1 -s 0.1 -f --pid="$stage_pid" "$log" &
    viewer=$!
    wait "$stage_pid"
    code=$?
    stage_pid=''
    wait "$viewer"
    record_result "$name" $((SECONDS - began)) "$code"
    [ -z "$in_lane" ] || touch "$results/$name.background"
}

# Runs those of the named stages that are selected, one after the other.
run_stages() {
    local name
    for name in "$@"; do
        [ -z "${selected[$name]:-}" ] || run_stage "$name"
    done
}

# start_lane NICENESS NAME...: runs stages in the background, one lane at a time. `finish_lane` waits for them and shows their output.
start_lane() {
    (
        trap stop_stages TERM HUP
        in_lane=yes lane_shell=$BASHPID
        renice -n "$1" -p "$lane_shell" >/dev/null
        run_stages "${@:2}"
    ) >"$results/lane.out" 2>&1 &
    lane_pid=$!
}

finish_lane() {
    wait "$lane_pid"
    lane_pid=''
    cat "$results/lane.out"
}

# Prints the slowest tests, the table of stages and the total. Fails if a selected stage failed or did not run.
report_results() {
    local name seconds passed failed outcome place all_passed=0 all_failed=0
    printf '\n=== the ten slowest tests\n'
    find "$logs" -name '*.log' -exec sed -n 's/^test \(.*\) \.\.\. [a-zA-Z]* <\([0-9.]*\)s>$/\2 s  \1/p' {} + | sort -rn | sed -n 1,10p
    printf '\n=== stages, %d s in all\n' $((SECONDS - run_began))
    printf '| %-28s | %7s | %-10s | %6s | %s |\n' stage seconds lane passed result
    echo '|---|---:|---|---:|---|'
    for name in "${stages[@]}"; do
        [ -n "${selected[$name]:-}" ] || continue
        seconds=0 passed=0 failed=1 outcome='FAILED: did not run' place=''
        [ ! -f "$results/$name" ] || read -r seconds passed failed outcome <"$results/$name"
        [ ! -f "$results/$name.background" ] || place=background
        printf '| %-28s | %7d | %-10s | %6d | %s |\n' "$name" "$seconds" "$place" "$passed" "$outcome"
        all_passed=$((all_passed + passed)) all_failed=$((all_failed + failed))
    done
    printf '\n%d passed, %d failed\n' "$all_passed" "$all_failed"
    [ "$all_failed" -eq 0 ]
}
