#!/bin/bash
# A sweep on Slurm. Not run: checked against the manual of sbatch and Ray's source only.
#
# Activate an environment with quorumbench that all nodes can see, as they must see your HOME. Then, in a shared folder:
#     sbatch slurm.sh raft nodes=3,5 rate=100,400 --out runs/raft
# The same command resumes the sweep after the time limit.
#
# The nodes must be exclusive: other jobs would disturb the timing, and at its end symmetric-run calls `ray stop`,
# which ends all of your Ray processes on a node.
#SBATCH --job-name=quorumbench
#SBATCH --nodes=4
#SBATCH --ntasks-per-node=1
#SBATCH --cpus-per-task=8
#SBATCH --exclusive
#SBATCH --time=02:00:00
set -euo pipefail

export RAY_worker_niceness=0
# See "Outside connections" and "Tokens" in docs/cluster.md.
[ -e ~/ray_bootstrap_config.yaml ] || echo '{}' > ~/ray_bootstrap_config.yaml
export RAY_USAGE_STATS_ENABLED=0 RAY_USAGE_STATS_REPORT_URL='' RAY_AUTH_MODE=token
ray get-auth-token --generate > /dev/null
export RAY_SYMMETRIC_RUN_CLUSTER_WAIT_TIMEOUT=300

mapfile -t nodes < <(scontrol show hostnames "$SLURM_JOB_NODELIST")

# This starts Ray on every node, and runs the sweep on the first one when all have joined.
srun --ntasks="${#nodes[@]}" --cpus-per-task="$SLURM_CPUS_PER_TASK" \
    ray symmetric-run --address "${nodes[0]}:6379" --min-nodes "${#nodes[@]}" --num-cpus="$SLURM_CPUS_PER_TASK" \
    -- bench sweep "$@" --address auto
