# shellcheck shell=bash
# Finds the processes of one stage, and no others. Sourced by stages.sh.
#
# A stage's mark is a unique number, set as its soft limit on file locks. Linux does not enforce that limit, and shows it in /proc. Every
# descendant inherits it, even a daemon that has left its session, cleared its environment or changed its user.

new_mark() { echo "$BASHPID$RANDOM$RANDOM"; }
mark_this_process() { ulimit -S -x "$1"; }

# Prints the ids of the running processes that have this mark.
marked_processes() {
    local pid
    grep -ls "^Max file locks  *$1 " /proc/[0-9]*/limits | cut -d / -f 3 | while read -r pid; do
        # This compiler cache starts a server that is meant to outlive the build.
        if grep -qsx sccache "/proc/$pid/comm"; then continue; fi
        if grep -qs '^State:\s*[^ZX[:space:]]' "/proc/$pid/status"; then echo "$pid"; fi
    done
}

# await_processes MARK SECONDS: waits until no process has the mark. Fails if the time runs out.
await_processes() {
    local deadline=$((SECONDS + $2))
    while [ -n "$(marked_processes "$1")" ]; do
        [ "$SECONDS" -le "$deadline" ] || return 1
        sleep 0.2
    done
}

describe_processes() {
    local pid
    for pid in $(marked_processes "$1"); do
        echo "process $pid: $(tr '\0\n' '  ' <"/proc/$pid/cmdline")"
    done
}

end_processes() {
    local signal pid
    for signal in TERM KILL; do
        for pid in $(marked_processes "$1"); do kill "-$signal" "$pid" 2>/dev/null; done
        if await_processes "$1" 2; then return; fi
    done
}

# Prints a text that changes whenever a marked process starts, ends, computes, reads or writes.
activity_of() {
    local pid
    for pid in $(marked_processes "$1"); do
        echo "$pid"
        sed 's/.*) //' "/proc/$pid/stat" | cut -d ' ' -f 12-15
        grep '^[rw]char' "/proc/$pid/io"
    done 2>/dev/null
}

# await_while_active PID MARK SECONDS: waits until the process ends. Fails if the marked processes do nothing for SECONDS.
await_while_active() {
    local previous='' current next_check=$SECONDS
    while kill -0 "$1" 2>/dev/null; do
        if [ "$SECONDS" -gt "$next_check" ]; then
            current=$(activity_of "$2")
            [[ -z $current || $current != "$previous" ]] || return 1
            previous=$current
            next_check=$((SECONDS + $3))
        fi
        sleep 0.2
    done
}
