# For .ci/run: timed stages in background jobs. Logs are kept in the folder $work.

running=() # the id of each job that has not passed yet, with the id as its index

# start COMMAND...: run it in the background, as a process group that end_jobs can end. Its id is in $!.
start() {
  set -m
  "$@" </dev/null &
  set +m
  running[$!]=$!
}

# stage NAME COMMAND...: run it, and print its output when it has passed. A failure ends the job.
stage() {
  local name=$1 began=$SECONDS status TIMEFORMAT='%0U + %0S s of CPU'
  shift
  echo "[$(clock "$began")] $name begins"
  set +e # in a condition, the command would go on after an error
  { time { (set -e; "$@") >"$work/$name.log" 2>&1; }; } 2>"$work/$name.cpu"
  status=$?
  set -e
  printf '%-16s %s, from %s to %s, %s\n' "$name" "$(clock $((SECONDS - began)))" "$(clock "$began")" "$(clock "$SECONDS")" \
    "$(cat "$work/$name.cpu")" >>"$work/times"
  if [ "$status" != 0 ]; then
    echo "$name" >>"$work/failed"
    exit "$status"
  fi
  cat "$work/$name.log"
  echo "[$(clock "$SECONDS")] $name has passed"
}

clock() {
  printf '%02d:%02d' $(($1 / 60)) $(($1 % 60))
}

# wait_for ID...: wait until these jobs have passed. If any job fails meanwhile, return that job's status.
wait_for() {
  local job
  for job in "$@"; do
    while [ -n "${running[job]:-}" ]; do
      sleep 0.5
      collect_jobs || return
    done
  done
}

# Forget each job as soon as it has passed. The tests start so many processes that the system soon reuses a job's id. The shell
# then loses the job's status, and a signal to that id would reach another process.
collect_jobs() {
  local job
  for job in "${running[@]}"; do
    if ! kill -0 "$job" 2>/dev/null; then
      wait "$job" || return
      unset "running[job]"
    fi
  done
}

# Interrupt what still runs, so that pytest takes its servers and containers down. What is left after two minutes is killed.
end_jobs() {
  local job deadline=$((SECONDS + 120))
  first_failure=$(head -n 1 "$work/failed" 2>/dev/null || true) # interrupted stages fail, too
  for job in "${running[@]}"; do kill -INT -- "-$job" 2>/dev/null || true; done
  for job in "${running[@]}"; do
    while kill -0 "$job" 2>/dev/null && [ "$SECONDS" -lt "$deadline" ]; do sleep 0.2; done
    kill -KILL -- "-$job" 2>/dev/null || true
  done
}

# A failure is printed last, where readers of the log look for it.
print_summary() {
  echo
  cat "$work/times" 2>/dev/null || true
  printf '%-16s %s (CPU times are without containers)\n' total "$(clock "$SECONDS")"
  if [ -n "$first_failure" ]; then
    echo
    cat "$work/$first_failure.log"
    echo "FAILED: $first_failure"
  fi
}
