# shellcheck shell=bash
# Declares, selects, runs and counts stages. Sourced by tests/run, which orders the stages that the files in tiers/ declare.
#
# Each stage writes its output to $logs/NAME.log and its outcome to $results/NAME, so that stages can run in background lanes.

# shellcheck source=tests/runner/processes.sh
. "${BASH_SOURCE[0]%/*}/processes.sh"

# How long a process may outlive its stage. The children of a killed pitlane end at their own deadlines.
exit_grace_seconds=30
# The processor time that one process may use in a stage without a time limit. It ends an endless loop, however busy the machine is.
cpu_seconds_max=3600

stages=() lane_pids=()
declare -A group_of=() limit_of=() needs_of=() command_of=() selected=() lane_of=()
stage_pid='' stage_mark='' lane_name=main niceness=0

# stage GROUP NAME LIMIT NEEDS COMMAND...: declares a stage. GROUP may be several, with commas. NEEDS lists the stages that must have
# passed before it.
# LIMIT is a duration such as 5m, or idle:SECONDS for a stage that may take any time, unless it does nothing for that long.
stage() {
    stages+=("$2")
    group_of[$2]=$1 limit_of[$2]=$3 needs_of[$2]=$4
    command_of[$2]=$(printf '%q ' "${@:5}")
}

list_stages() {
    local name
    for name in "${stages[@]}"; do
        printf '%-10s %-28s %s\n' "${group_of[$name]}" "$name" "${command_of[$name]}"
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
        if [[ $1 == "$name" || $1 == "${name%%.*}" || ,${group_of[$name]}, == *,"$1",* ]]; then
            select_stage "$name"
            found=yes
        fi
    done
    [ -n "$found" ]
}

# begin_run LOGS RESULTS: removes the selected stages' old logs and all results, and takes over the signals.
begin_run() {
    local name
    logs=$1 results=$2 run_began=$SECONDS
    for name in "${!selected[@]}"; do rm -f "$logs/$name.log"; done
    rm -rf "$logs/total" "$logs/failures" "$results"
    mkdir -p "$logs" "$results"
    trap stop_stages INT TERM HUP
}

# `timeout` passes the signal on to every process of its stage; a lane passes it on to its own `timeout`.
stop_stages() {
    local pid
    trap '' INT TERM HUP
    for pid in $stage_pid "${lane_pids[@]}"; do kill -TERM "$pid" 2>/dev/null; done
    for pid in $stage_pid "${lane_pids[@]}"; do wait "$pid"; done
    [ -z "$stage_mark" ] || end_processes "$stage_mark"
    exit 130
}

has_passed() {
    [[ -f $results/$1 && $(<"$results/$1") == *' ok' ]]
}

# record_result NAME BEGAN EXIT_CODE PROBLEM: counts cargo's "N passed; N failed" and our own "NAME: N passed, N failed". A stage without
# such lines is one check. A stage that fails without a failed test, or whose tests number zero, is one failure.
record_result() {
    local name=$1 began=$2 code=$3 problem=$4 passed=0 failed=0 counted='' outcome=ok line
    while IFS= read -r line; do
        if [[ $line =~ ([0-9]+)\ passed[\;,]\ ([0-9]+)\ failed ]]; then
            counted=yes passed=$((passed + BASH_REMATCH[1])) failed=$((failed + BASH_REMATCH[2]))
        fi
    done < <(grep -aE '^(test result: |[a-z-]+: [0-9]+ passed, )' "$logs/$name.log")
    if [ -n "$problem" ]; then
        outcome="FAILED: $problem"
    elif [ "$code" -ne 0 ] || [ "$failed" -ne 0 ]; then
        outcome="FAILED: exit code $code"
    elif [ -z "$counted" ]; then
        passed=1
    elif [ "$passed" -eq 0 ]; then
        outcome='FAILED: ran no test'
    fi
    if [ "$outcome" != ok ] && [ "$failed" -eq 0 ]; then failed=1; fi
    echo "$((began - run_began)) $((SECONDS - began)) $lane_name $passed $failed $outcome" >"$results/$name"
}

# Waits for those of the named stages that belong to a lane. A lane knows only the lanes that were started before it, so two lanes
# never wait for each other.
await_stages() {
    local name
    for name in "$@"; do
        [[ -n ${selected[$name]:-} && -n ${lane_of[$name]:-} ]] || continue
        while [ ! -s "$results/$name" ] && kill -0 "${lane_of[$name]}" 2>/dev/null; do sleep 0.2; done
    done
}

run_stage() {
    local needed
    for needed in ${needs_of[$1]}; do
        await_stages "$needed"
        if ! has_passed "$needed"; then
            echo "0 0 $lane_name 0 1 FAILED: needs $needed" >"$results/$1"
            return
        fi
    done
    printf '\n=== %s: %s\n' "$1" "${command_of[$1]}"
    supervise_stage "$1"
}

# Runs the stage's command within its limit, ends the processes that it leaves behind, and records the result.
supervise_stage() {
    local name=$1 began=$SECONDS log=$logs/$1.log limit=${limit_of[$1]} idle_seconds='' problem='' viewer code left
    if [[ $limit == idle:* ]]; then
        idle_seconds=${limit#idle:}
        limit=infinity
    fi
    : >"$log"
    stage_mark=$(new_mark)
    (
        [ -z "$idle_seconds" ] || ulimit -t "$cpu_seconds_max"
        mark_this_process "$stage_mark" && exec timeout -k 20 "$limit" nice -n "$niceness" bash -c "${command_of[$name]}"
    ) >>"$log" 2>&1 </dev/null &
    stage_pid=$!
    tail -n +1 -s 0.1 -f --pid="$stage_pid" "$log" &
    viewer=$!
    if [ -n "$idle_seconds" ] && ! await_while_active "$stage_pid" "$stage_mark" "$idle_seconds"; then
        problem="did nothing for $idle_seconds s"
        kill -TERM "$stage_pid"
    fi
    wait "$stage_pid"
    code=$?
    stage_pid=''
    wait "$viewer"
    [ "$code" -ne 124 ] || problem=${problem:-took longer than $limit}
    if ! await_processes "$stage_mark" "$exit_grace_seconds"; then
        left=$(describe_processes "$stage_mark")
        printf 'run: stage %s left these behind; ending them:\n%s\n' "$name" "$left" | tee -a "$log"
        problem=${problem:-left behind ${left%%$'\n'*}}
        end_processes "$stage_mark"
    fi
    stage_mark=''
    record_result "$name" "$began" "$code" "$problem"
}

# Runs those of the named stages that are selected, one after the other.
run_stages() {
    local name
    for name in "$@"; do
        [ -z "${selected[$name]:-}" ] || run_stage "$name"
    done
}

# start_lane LANE NICENESS NAME...: runs stages in the background. `finish_lanes` waits for all lanes and shows their output.
start_lane() {
    local name
    run_lane "$@" >"$results/$1.lane" 2>&1 &
    lane_pids+=($!)
    for name in "${@:3}"; do lane_of[$name]=$!; done
}

run_lane() {
    lane_name=$1 niceness=$2 lane_pids=()
    trap stop_stages TERM HUP
    run_stages "${@:3}"
}

finish_lanes() {
    wait "${lane_pids[@]}"
    lane_pids=()
    cat "$results"/*.lane
    rm "$results"/*.lane
}

# Names a failed stage and its failed tests, and repeats its first panic or compiler error, or else the end of its log. Whoever reads the
# output of a long run may see only its end.
show_failure() {
    local log=$logs/$1.log outcome='FAILED: did not run'
    [ ! -f "$results/$1" ] || read -r _ _ _ _ _ outcome <"$results/$1"
    printf '\n=== %s %s\n' "$1" "$outcome"
    [ -s "$log" ] || return 0
    {
        grep -a -m 10 -E '^test .* \.\.\. FAILED' "$log"
        grep -a -m 1 -A 15 -E 'panicked at|^error(\[|:)' "$log" || tail -n 15 "$log"
        echo "The whole output is in $log"
    } | sed 's/^/    /'
}

# Times can be compared only on like processors. Some architectures report no model, so their own name stands in.
describe_processor() {
    local model
    model=$(LC_ALL=C lscpu 2>/dev/null | sed -n '/^ *Model name: */ { s///p; q }')
    echo "${model:-$(uname -m)}, $(nproc) threads"
}

# Prints the slowest tests, the table of stages, the failures and the total. Fails if a selected stage failed or did not run.
report_results() {
    local name start seconds lane passed failed outcome all_passed=0 all_failed=0
    printf '\n=== the ten slowest tests\n'
    for name in "${!selected[@]}"; do cat "$logs/$name.log" 2>/dev/null; done |
        sed -n 's/^test \(.*\) \.\.\. [a-zA-Z]* <\([0-9.]*\)s>$/\2 s  \1/p' | sort -rn | sed -n 1,10p
    printf '\n=== stages, %d s in all\n' $((SECONDS - run_began))
    printf 'processor: %s\n\n' "$(describe_processor)"
    printf '| %-28s | %5s | %7s | %-10s | %6s | %s |\n' stage start seconds lane passed result
    echo '|---|---:|---:|---|---:|---|'
    for name in "${stages[@]}"; do
        [ -n "${selected[$name]:-}" ] || continue
        start=0 seconds=0 lane='' passed=0 failed=1 outcome='FAILED: did not run'
        [ ! -f "$results/$name" ] || read -r start seconds lane passed failed outcome <"$results/$name"
        printf '| %-28s | %5d | %7d | %-10s | %6d | %s |\n' "$name" "$start" "$seconds" "$lane" "$passed" "$outcome"
        all_passed=$((all_passed + passed)) all_failed=$((all_failed + failed))
    done
    for name in "${stages[@]}"; do
        [ -z "${selected[$name]:-}" ] || has_passed "$name" || show_failure "$name"
    done | tee "$logs/failures"
    printf '\n%d passed, %d failed\n' "$all_passed" "$all_failed"
    echo "$all_passed $all_failed" >"$logs/total"
    [ "$all_failed" -eq 0 ]
}
