#!/bin/bash
# A sweep on Slurm. tests/hosts/test_slurm.py submits it to Debian's Slurm on three hosts.
#
# Activate an environment with quorumbench that all nodes can see, as they must see your HOME. Then, in a shared folder:
#     sbatch slurm.sh raft nodes=3,5 rate=100,400 --out runs/raft
# The same command resumes the sweep after the time limit. The job's exit code is the sweep's, or 1 if Ray did not start.
#
# It needs at least two nodes. They must be exclusive, because other jobs would disturb the timing.
# Ray gets all of their CPUs. With --machine-per-server, ask for one node per server, and one more for the load.
#SBATCH --job-name=quorumbench
#SBATCH --nodes=4
#SBATCH --ntasks-per-node=1
#SBATCH --exclusive
#SBATCH --time=02:00:00
set -euo pipefail

export RAY_worker_niceness=0
# See "Outside connections" and "Tokens" in docs/cluster.md.
[ -e ~/ray_bootstrap_config.yaml ] || echo '{}' > ~/ray_bootstrap_config.yaml
export RAY_USAGE_STATS_ENABLED=0 RAY_USAGE_STATS_REPORT_URL='' RAY_AUTH_MODE=token
ray get-auth-token --generate > /dev/null

here=$SLURMD_NODENAME
others=$((SLURM_JOB_NUM_NODES - 1))
# Ask another node for this one's address. Here, its own name may resolve to a loopback address.
head=$(srun --nodes=1 --ntasks=1 --exclude="$here" printenv SLURM_LAUNCH_NODE_IPADDR)
port=6379

# Ray runs in job steps, which Slurm ends with the job. `ray symmetric-run` is not used: it exits with 0 if Ray fails.
steps=()
# Each node fills in its own number of CPUs.
# shellcheck disable=SC2016
ray_start=(sh -c 'exec ray start --num-cpus="$SLURM_CPUS_ON_NODE" "$@"' sh)
start_ray() {
    srun --whole --kill-on-bad-exit=0 --wait=0 "$@" --block &
    steps+=($!)
}
all_steps_run() {
    for step in "${steps[@]}"; do
        kill -0 "$step" 2> /dev/null || return 1
    done
}

# Repeats a check until it passes. The job fails if a step has ended, or after five minutes.
wait_until() {
    until "$1" 2> /dev/null; do
        if ! all_steps_run || ((SECONDS > 300)); then
            echo "Ray did not start, so the sweep has not run." >&2
            exit 1
        fi
        sleep 1
    done
}
head_listens() { : > "/dev/tcp/$head/$port"; }
all_have_joined() {
    timeout 30 python -c "import ray; ray.init('$head:$port'); assert len(ray.nodes()) > $others"
}

start_ray --nodes=1 --ntasks=1 --nodelist="$here" \
    "${ray_start[@]}" --head --node-ip-address="$head" --port="$port" --include-dashboard=false
wait_until head_listens
start_ray --nodes="$others" --ntasks="$others" --exclude="$here" "${ray_start[@]}" --address="$head:$port"
wait_until all_have_joined

bench sweep "$@" --address "$head:$port"
